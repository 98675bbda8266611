package line

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Gray defines which units take the current set first. The fields have the same meaning as in
// [sdk.Channel].
type Gray struct {
	Key        string     `yaml:"key,omitempty" json:"key,omitempty"` // all units with the same value take the same set
	Salt       string     `yaml:"salt,omitempty" json:"salt,omitempty"`
	Attributes []string   `yaml:"attributes,flow,omitempty" json:"attributes,omitempty"`
	Entry      []Rule     `yaml:"entry,omitempty" json:"entry,omitempty"`
	Rings      []sdk.Ring `yaml:"rings,omitempty" json:"rings,omitempty"`
}

// Rule selects a set for units with certain attributes, before the percentage decides. All
// conditions must match. Rules are evaluated in order.
type Rule struct {
	Name    string                `yaml:"name" json:"name"`
	Comment string                `yaml:"comment,omitempty" json:"comment,omitempty"`
	When    []condition.Condition `yaml:"when" json:"when"`
	Take    Pointer               `yaml:"take" json:"take"`
	Owner   string                `yaml:"owner,omitempty" json:"owner,omitempty"` // person or team that is responsible for the rule
	Expires time.Time             `yaml:"expires,omitempty" json:"expires,omitzero"`
}

// Pointer refers to one of the two sets that new units can take.
type Pointer string

// The pointers.
const (
	Current  Pointer = "current"
	Previous Pointer = "previous"
)

// colorBySetRole maps each pointer to its colour in [sdk.Rules].
var colorBySetRole = map[Pointer]sdk.Color{Current: sdk.Blue, Previous: sdk.Green}

func setRoleOfColor(c sdk.Color) Pointer {
	if c == sdk.Green {
		return Previous
	}
	return Current
}

// toChannel returns a channel with the same rules, so that [sdk.Rules] can decide for units.
func (g *Gray) toChannel(name, release string, percent float64) *sdk.Channel {
	share := int(math.Round(percent * 100))
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: 1, State: sdk.Active, Services: []string{name}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: share, Green: 100_00 - share}, Stage: sdk.Both(sdk.Full), Release: sdk.Release{ID: release},
		Key: g.Key, Salt: g.Salt, Attributes: g.Attributes, Rings: g.Rings,
	}
	for _, r := range g.Entry {
		ch.Entry = append(ch.Entry, sdk.EntryRule{Name: r.Name, Comment: r.Comment, When: r.When, Color: colorBySetRole[r.Take], Owner: r.Owner, Expires: r.Expires})
	}
	ch.Requires = ch.Needs()
	return ch
}

// Validate returns all errors in the rules.
func (g *Gray) Validate() error { return errors.Join(g.validateAsField("")...) }

// validateAsField validates Gray as a field of another document.
func (g *Gray) validateAsField(prefix string) (p problems) {
	for i, r := range g.Entry {
		p.check(colorBySetRole[r.Take] != sdk.Neutral, fmt.Sprintf("%sentry[%d].take", prefix, i), "unknown value %q (want current or previous)", r.Take)
	}
	if len(p) == 0 {
		p = prefixFields(prefix, g.Channel().Validate())
	}
	return p
}

// Channel returns a channel with the same rules, in which blue stands for current. Use it to call
// functions that need an [sdk.Channel].
func (g *Gray) Channel() *sdk.Channel { return g.toChannel("line", "", 50) }

// prefixFields adds a prefix to the field names in joined errors.
func prefixFields(prefix string, err error) (p problems) {
	if err == nil {
		return nil
	}
	all := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all = slices.Clone(joined.Unwrap())
	}
	for i, err := range all {
		if f, ok := errors.AsType[*sdk.FieldError](err); ok {
			all[i] = &sdk.FieldError{Line: f.Line, Field: prefix + f.Field, Err: f.Err}
		}
	}
	return all
}
