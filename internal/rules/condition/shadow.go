package condition

import (
	"cmp"
	"slices"
)

// Shadows returns for each rule the index of the first earlier rule that it implies, or -1. A rule
// is a list of conditions that must all match. Only pairs for which applies returns true count.
//
// It compares a rule only with earlier rules that can match one of its values. The time is linear
// for rules with values, lists, prefixes or patterns of their own. Ranges and negations are compared
// in pairs.
func Shadows(rules [][]Condition, applies func(earlier, later int) bool) []int {
	p, index, first := implicationChecker{}, ruleIndex{}, make([]int, len(rules))
	for i, when := range rules {
		rule := &Condition{All: when}
		first[i] = -1
		for _, earlier := range index.candidates(rule) {
			if applies(earlier, i) && p.implies(rule, &Condition{All: rules[earlier]}) {
				first[i] = earlier
				break
			}
		}
		for _, k := range index.keys(rule) {
			index[k] = append(index[k], i)
		}
	}
	return first
}

// indexKey is something that a condition must contain to imply another one. Every condition contains the
// zero key.
type indexKey struct {
	kind             keyKind
	attribute, value string
}

type keyKind uint8

const (
	keyAttribute    keyKind = iota + 1 // any condition on the attribute
	keyAnyValueList                    // any list of values
	keyFirstValue                      // a list of values that begins with this one
	keyTextPrefix                      // a value or a prefix that begins with this text
	keyLiteral                         // the same list, pattern or range of versions
)

// ruleIndex contains the numbers of the rules by their keys, in ascending order.
type ruleIndex map[indexKey][]int

// keys returns keys of which a condition must contain at least one to imply c. If there is a choice,
// it returns those with the fewest rules.
func (x ruleIndex) keys(c *Condition) (keys []indexKey) {
	switch {
	case len(c.All) > 0:
		least := 0
		for i := range c.All {
			if own := x.keys(&c.All[i]); i == 0 || x.countRules(own) < least {
				keys, least = own, x.countRules(own)
			}
		}
	case len(c.Any) > 0:
		for i := range c.Any {
			keys = append(keys, x.keys(&c.Any[i])...)
		}
	case c.Attribute == "":
		keys = []indexKey{{}}
	case len(c.In) > 0:
		for _, v := range c.In {
			keys = append(keys, indexKey{keyFirstValue, c.Attribute, v})
		}
	case c.Prefix != "":
		keys = []indexKey{{keyTextPrefix, c.Attribute, c.Prefix}}
	case c.List != "":
		keys = []indexKey{{keyLiteral, c.Attribute, c.List}}
	case literalOf(c) != "":
		keys = []indexKey{{keyLiteral, c.Attribute, literalOf(c)}, {keyAnyValueList, c.Attribute, ""}}
	default:
		keys = []indexKey{{keyAttribute, c.Attribute, ""}}
	}
	return keys
}

// literalOf returns the text of a condition that is compared only as a whole; "" for others.
func literalOf(c *Condition) string { return cmp.Or(c.List, c.Glob, c.Match, c.Version.String()) }

// countRules returns the number of rules with the keys. keyAnyValueList does not count: only rules of another kind
// are compared with those that have it.
func (x ruleIndex) countRules(keys []indexKey) (rules int) {
	for _, k := range keys {
		if k.kind != keyAnyValueList {
			rules += len(x[k])
		}
	}
	return rules
}

// candidates returns the rules that c may imply, in ascending order.
func (x ruleIndex) candidates(c *Condition) []int {
	found, seen := slices.Clone(x[indexKey{}]), map[indexKey]bool{}
	add := func(k indexKey) {
		if rules := x[k]; len(rules) > 0 && !seen[k] {
			found, seen[k] = append(found, rules...), true
		}
	}
	c.Walk(func(q *Condition) {
		add(indexKey{keyAttribute, q.Attribute, ""})
		add(indexKey{keyLiteral, q.Attribute, literalOf(q)})
		text := q.Prefix
		if len(q.In) > 0 {
			text = q.In[0]
			add(indexKey{keyAnyValueList, q.Attribute, ""})
			add(indexKey{keyFirstValue, q.Attribute, text})
		}
		for end := range len(text) {
			add(indexKey{keyTextPrefix, q.Attribute, text[:end+1]})
		}
	})
	slices.Sort(found)
	return slices.Compact(found)
}
