package condition

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// implicationChecker compares conditions. It contains the compiled form of each condition that it has seen.
type implicationChecker map[*Condition]leaf

// compileLeaf returns the compiled condition; nil if it is invalid or does not check a value.
func (p implicationChecker) compileLeaf(c *Condition) leaf {
	l, known := p[c]
	if !known {
		var err error
		if l, err = (&Compiler{}).compileLeaf(c); err != nil {
			l = nil
		}
		p[c] = l
	}
	return l
}

// anyCondition reports whether f is true for at least one of the conditions.
func anyCondition(all []Condition, f func(*Condition) bool) bool {
	for i := range all {
		if f(&all[i]) {
			return true
		}
	}
	return false
}

func (p implicationChecker) implies(b, a *Condition) bool {
	switch {
	case len(a.All) > 0:
		return !anyCondition(a.All, func(k *Condition) bool { return !p.implies(b, k) })
	case len(b.Any) > 0:
		return !anyCondition(b.Any, func(k *Condition) bool { return !p.implies(k, a) })
	case len(b.All) > 0:
		return anyCondition(b.All, func(k *Condition) bool { return p.implies(k, a) })
	case len(a.Any) > 0:
		return anyCondition(a.Any, func(k *Condition) bool { return p.implies(b, k) })
	case a.Chance == 100:
		return true
	case b.Not != nil && a.Not != nil:
		return p.implies(a.Not, b.Not) && sameAttributes(a.Not, b.Not)
	case a.Attribute == "" || a.Attribute != b.Attribute:
		return a.Time != nil && reflect.DeepEqual(a.Time, b.Time)
	}
	return p.impliesValue(b, a)
}

func sameAttributes(a, b *Condition) bool { return a.Attribute != "" && a.Attribute == b.Attribute }

// impliesValue compares two conditions on the same attribute.
func (p implicationChecker) impliesValue(b, a *Condition) bool {
	switch {
	case a.Percent != 0: // each rule uses its own salt
		return a.Percent == 100 && !p.matchesEmptyValue(b)
	case a.List != "":
		return a.List == b.List
	case len(b.In) > 0:
		yes, ok := p.countMatches(a, b.In)
		return ok && yes == len(b.In)
	case a.Prefix != "" && b.Prefix != "":
		return strings.HasPrefix(b.Prefix, a.Prefix)
	case a.Thousandths != 0:
		return b.Thousandths != 0 && b.Thousandths <= a.Thousandths
	case a.Number != nil && b.Number != nil:
		outer, okOuter := p.compileLeaf(a).(numberRange)
		inner, okInner := p.compileLeaf(b).(numberRange)
		return okOuter && okInner && outer.lowerBound <= inner.lowerBound && inner.upperBound <= outer.upperBound
	case len(a.Network) > 0 && len(b.Network) > 0:
		return !slices.ContainsFunc(b.Network, func(inner string) bool {
			return !slices.ContainsFunc(a.Network, func(outer string) bool { return isSubnet(inner, outer) })
		})
	}
	return reflect.DeepEqual(a, b)
}

// matchesEmptyValue reports whether an empty value can match a condition on one attribute.
func (p implicationChecker) matchesEmptyValue(c *Condition) bool {
	if c.List != "" || c.Percent != 0 {
		return false
	}
	yes, ok := p.countMatches(c, []string{""})
	return !ok || yes > 0
}

func isSubnet(inner, outer string) bool {
	i, errI := netip.ParsePrefix(inner)
	o, errO := netip.ParsePrefix(outer)
	return errI == nil && errO == nil && o.Contains(i.Addr()) && i.Bits() >= o.Bits()
}

// countMatches returns how many of the values match the condition; ok is false if this cannot be
// decided.
func (p implicationChecker) countMatches(c *Condition, values []string) (yes int, ok bool) {
	l := p.compileLeaf(c)
	if l == nil || c.List != "" || c.Percent != 0 {
		return 0, false
	}
	for _, v := range values {
		if l.evaluate(v) == Yes {
			yes++
		}
	}
	return yes, true
}

// Never returns the reason why no request can match all of these conditions. It returns the zero message if a
// request may match, or if Never cannot decide.
func Never(when []Condition) message.Message {
	p, flat := implicationChecker{}, []*Condition(nil)
	for i := range when {
		flat = conjuncts(&when[i], flat)
	}
	for i, a := range flat {
		for _, b := range flat[i+1:] {
			if p.excludes(a, b) || p.excludes(b, a) {
				return textContradiction.New(a, b)
			}
		}
		if len(a.Any) > 0 && !slices.ContainsFunc(a.Any, func(k Condition) bool { return Never([]Condition{k}).IsZero() }) {
			return textNoneTrue.New(a.Any)
		}
	}
	return message.Message{}
}

// conjuncts returns the conditions that must all match if c matches.
func conjuncts(c *Condition, into []*Condition) []*Condition {
	if len(c.All) == 0 {
		return append(into, c)
	}
	for i := range c.All {
		into = conjuncts(&c.All[i], into)
	}
	return into
}

// excludes reports whether a never matches a request that matches b.
func (p implicationChecker) excludes(a, b *Condition) bool {
	if a.Not != nil {
		return p.implies(b, a.Not)
	}
	if a.Attribute == "" || a.Attribute != b.Attribute {
		return false
	}
	switch {
	case len(b.In) > 0:
		yes, ok := p.countMatches(a, b.In)
		return ok && yes == 0
	case a.Prefix != "" && b.Prefix != "":
		return !strings.HasPrefix(a.Prefix, b.Prefix) && !strings.HasPrefix(b.Prefix, a.Prefix)
	case a.Number != nil && b.Number != nil:
		x, okX := p.compileLeaf(a).(numberRange)
		y, okY := p.compileLeaf(b).(numberRange)
		return okX && okY && (x.upperBound <= y.lowerBound || y.upperBound <= x.lowerBound)
	}
	return false
}
