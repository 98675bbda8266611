package condition

import (
	"fmt"
	"slices"
	"strings"
)

// Condition is one condition on a request. Exactly one field must be set, in addition to
// Attribute, which is required for all conditions on a value. Percentages have two decimals.
type Condition struct {
	Attribute string `yaml:"attribute,omitempty" json:"attribute,omitempty"`

	In          []string `yaml:"in,flow,omitempty" json:"in,omitempty"`
	List        string   `yaml:"list,omitempty" json:"list,omitempty"` // name of a [List]
	Prefix      string   `yaml:"prefix,omitempty" json:"prefix,omitempty"`
	Glob        string   `yaml:"glob,omitempty" json:"glob,omitempty"`
	Match       string   `yaml:"match,omitempty" json:"match,omitempty"`
	Number      *Between `yaml:"number,flow,omitempty" json:"number,omitempty"`
	Version     *Between `yaml:"version,flow,omitempty" json:"version,omitempty"` // semantic version; the leading v, minor and patch are optional
	Network     []string `yaml:"network,flow,omitempty" json:"network,omitempty"` // such as 10.0.0.0/8
	Agent       []string `yaml:"agent,flow,omitempty" json:"agent,omitempty"`     // mobile, tablet, desktop, bot or program
	Percent     float64  `yaml:"percent,omitempty" json:"percent,omitempty" input:"percent"`
	Thousandths int      `yaml:"thousandths,omitempty" json:"thousandths,omitempty"`

	Chance float64 `yaml:"chance,omitempty" json:"chance,omitempty" input:"percent"` // percent
	Time   *Window `yaml:"time,flow,omitempty" json:"time,omitempty"`

	All []Condition `yaml:"all,omitempty" json:"all,omitempty"`
	Any []Condition `yaml:"any,omitempty" json:"any,omitempty"`
	Not *Condition  `yaml:"not,omitempty" json:"not,omitempty"`
}

// Between is a range: From ≤ value < Below. One of the two limits may be missing.
type Between struct {
	From  string `yaml:"from,omitempty" json:"from,omitempty"`
	Below string `yaml:"below,omitempty" json:"below,omitempty"`
}

// String returns a readable form of the range.
func (b *Between) String() string {
	if b == nil {
		return ""
	}
	return strings.TrimSpace(strings.Join(slices.DeleteFunc([]string{withPrefix("from ", b.From), withPrefix("below ", b.Below)}, isEmpty), " "))
}

func withPrefix(what, text string) string {
	if text == "" {
		return ""
	}
	return what + text
}

func isEmpty(s string) bool { return s == "" }

// operator describes one of the fields of a condition.
type operator struct {
	name           string
	value          string // for display
	needsAttribute bool   // needs the value of an attribute
}

// operators returns the fields that are set.
func (c *Condition) operators() (set []operator) {
	for _, q := range []struct {
		operator
		there bool
	}{
		{operator{"in", "in " + formatValues(c.In), true}, len(c.In) > 0},
		{operator{"list", "in list " + c.List, true}, c.List != ""},
		{operator{"prefix", "begins with " + c.Prefix, true}, c.Prefix != ""},
		{operator{"glob", "is like " + c.Glob, true}, c.Glob != ""},
		{operator{"match", "matches " + c.Match, true}, c.Match != ""},
		{operator{"number", "is a number " + c.Number.String(), true}, c.Number != nil},
		{operator{"version", "is a version " + c.Version.String(), true}, c.Version != nil},
		{operator{"network", "is an address in " + formatValues(c.Network), true}, len(c.Network) > 0},
		{operator{"agent", "is a user agent of class " + strings.Join(c.Agent, " or "), true}, len(c.Agent) > 0},
		{operator{"percent", fmt.Sprintf("is in a fixed %v%% of values", c.Percent), true}, c.Percent != 0},
		{operator{"thousandths", fmt.Sprintf("mod 1000 is below %d", c.Thousandths), true}, c.Thousandths != 0},
		{operator{"chance", fmt.Sprintf("the request is in a random %v%% sample", c.Chance), false}, c.Chance != 0},
		{operator{"time", "it is " + c.Time.String(), false}, c.Time != nil},
		{operator{"all", "all of", false}, len(c.All) > 0},
		{operator{"any", "any of", false}, len(c.Any) > 0},
		{operator{"not", "not", false}, c.Not != nil},
	} {
		if q.there {
			set = append(set, q.operator)
		}
	}
	return set
}

// maxDisplayedValues is how many values of a long list are displayed.
const maxDisplayedValues = 5

func formatValues(values []string) string {
	if len(values) > maxDisplayedValues {
		return fmt.Sprintf("%s, … (%d)", strings.Join(values[:maxDisplayedValues], ", "), len(values))
	}
	return strings.Join(values, ", ")
}

// String returns a readable form of the condition.
func (c Condition) String() string {
	set := c.operators()
	if len(set) == 0 {
		return "nothing"
	}
	return strings.TrimSpace(c.Attribute + " " + set[0].value)
}

// eachChild calls each for the direct parts of c, with the names of their fields.
func (c *Condition) eachChild(each func(field string, kid *Condition)) {
	for i := range c.All {
		each(fmt.Sprintf("all[%d]", i), &c.All[i])
	}
	for i := range c.Any {
		each(fmt.Sprintf("any[%d]", i), &c.Any[i])
	}
	if c.Not != nil {
		each("not", c.Not)
	}
}

// Walk calls f for c and for all conditions inside it.
func (c *Condition) Walk(f func(*Condition)) {
	f(c)
	c.eachChild(func(_ string, kid *Condition) { kid.Walk(f) })
}

// Clone returns a deep copy.
func (c Condition) Clone() Condition {
	c.In, c.Network, c.Agent = slices.Clone(c.In), slices.Clone(c.Network), slices.Clone(c.Agent)
	c.Number, c.Version = clone(c.Number), clone(c.Version)
	if c.Time = clone(c.Time); c.Time != nil {
		c.Time.Days = slices.Clone(c.Time.Days)
	}
	c.All, c.Any = CloneAll(c.All), CloneAll(c.Any)
	if c.Not != nil {
		not := c.Not.Clone()
		c.Not = &not
	}
	return c
}

// CloneAll returns a deep copy.
func CloneAll(all []Condition) []Condition {
	all = slices.Clone(all)
	for i := range all {
		all[i] = all[i].Clone()
	}
	return all
}

func clone[T any](p *T) *T {
	if p == nil {
		return nil
	}
	v := *p
	return &v
}

// Report receives an error and the field that it concerns, such as any[1].network.
type Report func(field string, err error)

// maxDepth is the maximum nesting depth of conditions.
const maxDepth = 8

// Validate passes all errors in the condition to report.
func (c *Condition) Validate(report Report) { c.validate("", 0, report) }

func (c *Condition) validate(at string, depth int, report Report) {
	set := c.operators()
	names := make([]string, len(set))
	for i, q := range set {
		names[i] = q.name
	}
	switch {
	case depth > maxDepth:
		report(at, textTooDeep.NewError(maxDepth))
		return
	case len(set) == 0:
		report(at, textNoOperator.NewError())
		return
	case len(set) > 1:
		report(at, textSeveralOperators.NewError(strings.Join(names, " and ")))
		return
	case set[0].needsAttribute && c.Attribute == "":
		report(joinFieldPath(at, "attribute"), textNeedsAttribute.NewError(set[0].name))
	case !set[0].needsAttribute && c.Attribute != "":
		report(joinFieldPath(at, "attribute"), textTakesNoAttribute.NewError(set[0].name))
	}
	if _, err := (&Compiler{}).compileLeaf(c); err != nil {
		report(joinFieldPath(at, set[0].name), err)
	}
	c.eachChild(func(field string, kid *Condition) { kid.validate(joinFieldPath(at, field), depth+1, report) })
}

func joinFieldPath(at, field string) string {
	if at == "" {
		return field
	}
	return at + "." + field
}
