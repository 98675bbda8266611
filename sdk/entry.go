package sdk

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// EntryRule sends requests with certain attributes to a colour, before the share decides. All
// conditions must match. The rules are evaluated in order. A rule is skipped if its colour has no
// share or if it has expired.
type EntryRule struct {
	Name    string                `yaml:"name" json:"name"`
	Comment string                `yaml:"comment,omitempty" json:"comment,omitempty"`
	When    []condition.Condition `yaml:"when" json:"when"`
	Color   Color                 `yaml:"color" json:"color"`
	Owner   string                `yaml:"owner,omitempty" json:"owner,omitempty"` // person or team that is responsible for the rule
	Expires time.Time             `yaml:"expires,omitempty" json:"expires,omitzero"`
}

// Ignored tells why the root could not use a part of the request. It does not travel with the
// request.
type Ignored uint8

// The reasons, as bits.
const (
	// IgnoredAttribute means that an entry rule could not be evaluated, because an attribute is
	// missing or has the wrong type.
	IgnoredAttribute Ignored = 1 << iota
	IgnoredForged            // the pass is malformed or has no valid signature
	IgnoredExpired           // the pass has expired
	IgnoredGuest             // the guest is not, or no longer, on the guest list
	IgnoredOut               // the pass is for a colour that is out
	IgnoredLane              // the lane does not exist or accepts no new requests
)

// String returns the name of the highest bit that is set.
func (i Ignored) String() string {
	return [...]string{"", "attribute", "forged-pass", "expired-pass", "unknown-guest", "colour-out", "unknown-lane"}[min(bits.Len8(uint8(i)), 6)]
}

// compiledEntryRule is a compiled [EntryRule].
type compiledEntryRule struct {
	color     Color
	reason    Reason
	expiresAt time.Time
	matcher   condition.Test
}

// Prefixes of the reasons of entry rules. chanceReasonPrefix is for rules with a random condition: they
// use the seed, so another request of the same user may get another result.
const (
	entryReasonPrefix  = "entry:"
	chanceReasonPrefix = "chance:"
)

// compile prepares the channel's rules for fast evaluation.
func (c *compiledChannel) compile(lists map[string]*condition.List) (errs []error) {
	compiler := &condition.Compiler{Lists: func(name string) *condition.List { return lists[name] }}
	if c.Key != "" {
		c.key = compiler.Attribute(c.Key)
	}
	var when [][]condition.Condition
	for i := range c.Entry {
		rule := &c.Entry[i]
		compiler.Salt = strings.Join([]string{c.Name, c.hashSalt(), rule.Name}, "\n")
		test, err := compiler.Compile(rule.When)
		if err != nil {
			errs = append(errs, &FieldError{Field: fmt.Sprintf("entry[%d]", i), Err: err})
			continue
		}
		errs = append(errs, unknownTimeZoneErrors(fmt.Sprintf("entry[%d].when", i), rule.When)...)
		prefix := entryReasonPrefix
		walkConditions(rule.When, func(q *condition.Condition) {
			if q.Chance != 0 {
				prefix = chanceReasonPrefix
			}
		})
		c.entryRules = append(c.entryRules, &compiledEntryRule{rule.Color, Reason(prefix + rule.Name), rule.Expires, test})
		when = append(when, rule.When)
	}
	c.candidateIndex = newCandidateIndex(c.entryRules, when, compiler)
	c.compilePasses(compiler)
	if err := c.compileRings(compiler); err != nil {
		errs = append(errs, err)
	}
	return errs
}

// unknownTimeZoneErrors returns an error for each time zone that this process does not know. Conditions
// with such a zone match nothing here, but may match in other processes.
func unknownTimeZoneErrors(field string, when []condition.Condition) (errs []error) {
	walkConditions(when, func(q *condition.Condition) {
		if q.Time == nil {
			return
		}
		if _, err := time.LoadLocation(q.Time.Zone); err != nil {
			errs = append(errs, &FieldError{Field: field, Err: textNeverHere.NewError(q, err)})
		}
	})
	return errs
}

func walkConditions(when []condition.Condition, f func(*condition.Condition)) {
	for i := range when {
		when[i].Walk(f)
	}
}

// hashSalt returns the text that is hashed together with the channel's name to place values on the
// scale of percentages. By default it is the release ID, so that each release selects
// independently; a salt replaces it.
func (c *Channel) hashSalt() string {
	if c.Salt != "" {
		return c.Salt
	}
	return c.Release.ID
}

// matchEntryRule returns the first entry rule that matches.
func (c *compiledChannel) matchEntryRule(r *condition.Request, seen *condition.Values) (e *compiledEntryRule, ignored Ignored) {
	for _, e := range c.candidateIndex.candidates(c.entryRules, r, seen) {
		if c.Share.Of(e.color) == 0 {
			continue
		}
		switch e.matcher.Ask(r, seen) {
		case condition.Yes:
			if !e.isExpired(r.Now) {
				return e, ignored
			}
		case condition.Unknown:
			ignored |= IgnoredAttribute
		}
	}
	return nil, ignored
}

func (e *compiledEntryRule) isExpired(now func() time.Time) bool {
	return !e.expiresAt.IsZero() && (now == nil || !now().Before(e.expiresAt))
}

// EntryView is the result of an entry rule for a request, for display.
type EntryView struct {
	Rule    string           `json:"rule"`
	Color   Color            `json:"color"`
	Answer  string           `json:"answer"`            // yes, no or unknown
	Skipped string           `json:"skipped,omitempty"` // reason for skipping the rule
	Lines   []condition.Line `json:"lines"`
}

// ExplainEntry evaluates every entry rule of a channel for a request and returns the results with
// the values that the rules see. The first rule with the answer "yes" that is not skipped
// decides. The rings follow the rules; the answer is "yes" for the ring of the tenant.
func (r *Rules) ExplainEntry(channel string, req Request) []EntryView {
	i := slices.IndexFunc(r.activeChannels, func(c *compiledChannel) bool { return c.Name == channel })
	if i < 0 {
		return nil
	}
	c, asked := r.activeChannels[i], req.conditionInput()
	views := make([]EntryView, len(c.entryRules))
	for i, e := range c.entryRules {
		_, name, _ := strings.Cut(string(e.reason), ":")
		views[i] = EntryView{Rule: name, Color: e.color, Answer: e.matcher.Ask(&asked, &condition.Values{}).String(), Lines: e.matcher.Explain(&asked)}
		switch {
		case c.Share.Of(e.color) == 0:
			views[i].Skipped = fmt.Sprintf("colour %s has no share", e.color)
		case e.isExpired(req.Now):
			views[i].Skipped = "expired at " + e.expiresAt.Format(time.RFC3339)
		}
	}
	return append(views, c.explainRings(&asked)...)
}

// conditionInput returns the request in the form that conditions take.
func (req *Request) conditionInput() condition.Request {
	return condition.Request{Attributes: req.Attributes, Seed: uint32(req.Seed), Now: req.Now}
}

func (c *Channel) validateEntry(v *validator) {
	names := map[string]bool{}
	for i, e := range c.Entry {
		field := fmt.Sprintf("entry[%d]", i)
		v.check(channelNamePattern.MatchString(e.Name), field+".name", textBadRuleName, e.Name, value.FlawOf(e.Name, channelNamePattern))
		v.check(!names[e.Name], field+".name", textDuplicateName, e.Name)
		names[e.Name] = true
		v.check(e.Color != Neutral, field+".color", textWantColor)
		v.check(len(e.When) > 0, field+".when", textNoCondition)
		for j := range e.When {
			c.validateCondition(v, fmt.Sprintf("%s.when[%d]", field, j), &e.When[j])
		}
	}
}

func (c *Channel) validateCondition(v *validator, field string, q *condition.Condition) {
	q.Validate(func(below string, err error) {
		v.check(false, strings.TrimSuffix(field+"."+below, "."), textCause, err)
	})
	q.Walk(func(q *condition.Condition) {
		v.check(q.Attribute == "" || c.allowsAttribute(q.Attribute), field+".attribute", textUnknownAttribute, q.Attribute, c.Attributes)
	})
}

// allowsAttribute reports whether rules may use the attribute. All attributes are allowed if the document
// lists none.
func (c *Channel) allowsAttribute(attribute string) bool {
	return len(c.Attributes) == 0 || slices.Contains(c.Attributes, attribute)
}

// Review returns errors for rules that are valid but useless: rules that never match, that get no
// requests because of an earlier rule, or that have expired. Each is a [*FieldError]; several are
// joined.
func (c *Channel) Review(now time.Time) error {
	var v validator
	rules := make([][]condition.Condition, len(c.Entry))
	for i := range c.Entry {
		rules[i] = c.Entry[i].When
	}
	shadows := condition.Shadows(rules, func(earlier, later int) bool { // the earlier rule must last as long
		first, second := c.Entry[earlier].Expires, c.Entry[later].Expires
		return first.IsZero() || !second.IsZero() && !second.After(first)
	})
	for i := range c.Entry {
		e, field := &c.Entry[i], fmt.Sprintf("entry[%d]", i)
		if why := condition.Never(e.When); !why.IsZero() {
			v.check(false, field+".when", textNeverMatches, e.Name, why)
		}
		v.check(e.Expires.IsZero() || now.Before(e.Expires), field+".expires", textRuleExpired, e.Name)
		walkConditions(e.When, func(q *condition.Condition) {
			if q.Time != nil {
				err := q.Time.Validate()
				v.check(err == nil, field+".when", textCause, err)
			}
		})
		if before := shadows[i]; before >= 0 {
			v.check(false, field+".when", textShadowed, e.Name, c.Entry[before].Name)
		}
	}
	return errors.Join(v.errs...)
}

// ReviewChannel parses a channel's document like [ParseChannelStrict] and reviews it. The errors
// contain the line numbers. The channel is nil if parsing fails; it is returned together with
// errors of the review.
func ReviewChannel(doc string, now time.Time) (*Channel, error) {
	ch, root, err := readChannel(doc, true)
	if err != nil {
		return nil, err
	}
	return ch, addLineNumbers(root, ch.Review(now))
}
