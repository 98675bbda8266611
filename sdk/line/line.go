package line

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DataID returns the name of a line's document.
func DataID(name string) string { return catalog.VersionSet + name }

// Line is the document of a line. It must not change after it was published or followed.
type Line struct {
	APIVersion string   `yaml:"apiVersion" json:"apiVersion"`
	Name       string   `yaml:"line" json:"line"`
	Revision   int64    `yaml:"revision" json:"revision"` // increases by 1 with each publish
	Requires   []string `yaml:"requires,flow,omitempty" json:"requires,omitempty"`
	Current    string   `yaml:"current" json:"current"`
	Previous   string   `yaml:"previous,omitempty" json:"previous,omitempty"` // empty: rollback is not possible
	// Percent is the percentage of new units that take the current set, with two decimals. The
	// others take the previous set. At 0 and 100, the rules in Gray make no exceptions.
	Percent float64 `yaml:"percent" json:"percent"`
	Gray    Gray    `yaml:"gray,omitempty" json:"gray,omitzero"`
	Zero    *Zero   `yaml:"zero,omitempty" json:"zero,omitempty"`
	Sets    []Set   `yaml:"sets" json:"sets"`
	// Retired are the names of removed sets. They cannot be used again, because units may still
	// refer to them.
	Retired []string        `yaml:"retired,flow,omitempty" json:"retired,omitempty"`
	Publish sdk.PublishInfo `yaml:"publish,flow,omitempty" json:"publish"`
}

// Set is a version set: the values that a unit gets. The program defines their names, such as
// home, image or conf. A set never changes.
type Set struct {
	Name   string            `yaml:"name" json:"name"`
	Values map[string]string `yaml:"values,omitempty" json:"values,omitempty"`
	By     string            `yaml:"by,omitempty" json:"by,omitempty"` // name of the operator that added the set
	At     time.Time         `yaml:"at,omitempty" json:"at,omitzero"`
	// Closed is the revision since which new units do not take the set; 0: new units take it.
	Closed int64 `yaml:"closed,omitempty" json:"closed,omitempty"`
}

// Zero blocks a faulty set: no new unit takes it. Until an operator lifts the block, the line
// cannot be swapped and its percentage cannot be increased.
type Zero struct {
	Set string    `yaml:"set" json:"set"`
	By  string    `yaml:"by" json:"by"`
	At  time.Time `yaml:"at" json:"at"`
	Why string    `yaml:"why,omitempty" json:"why,omitempty"`
}

// String returns a readable description.
func (z *Zero) String() string {
	text := fmt.Sprintf("%s is kept at zero since %s by %s", z.Set, z.At.Format(time.RFC3339), z.By)
	if z.Why != "" {
		text += ": " + z.Why
	}
	return text
}

// Errors of documents and units.
var (
	ErrNoLine  = errors.New("no such series of version sets")
	ErrNoSet   = errors.New("no such version set")
	ErrLeaving = errors.New("the process is shutting down and starts no new unit of work")
)

// Parse reads a line's document in the way a process does. It ignores unknown fields, but returns
// an error if the document requires an unknown feature.
func Parse(doc string) (*Line, error) {
	l := &Line{}
	if err := sdk.Read(doc, l); err != nil {
		return nil, err
	}
	return l, nil
}

// Document returns the line as a YAML document for publishing. It returns an error if the line is
// not valid.
func (l *Line) Document() (string, error) {
	text, err := sdk.Render(l)
	if err == nil {
		err = sdk.ReadStrict(text, &Line{})
	}
	return text, err
}

// Clone returns a copy that can be edited to become the next revision.
func (l *Line) Clone() *Line {
	next := *l
	next.Sets, next.Retired = slices.Clone(l.Sets), slices.Clone(l.Retired)
	return &next
}

// Set returns the set with the name, or nil.
func (l *Line) Set(name string) *Set {
	if i := slices.IndexFunc(l.Sets, func(s Set) bool { return s.Name == name }); i >= 0 {
		return &l.Sets[i]
	}
	return nil
}

// PercentOf returns the percentage of new units that take a set, without the rules in Gray.
func (l *Line) PercentOf(set string) float64 {
	switch set {
	case "":
		return 0
	case l.Current:
		return l.Percent
	case l.Previous:
		return 100 - l.Percent
	}
	return 0
}

// maxSets is the maximum number of sets in a line.
const maxSets = 64

var (
	namePattern      = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)
	setNamePattern   = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,63}$`)
	valueNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
)

// problems collects the errors in a document.
type problems []error

func (p *problems) check(ok bool, field, format string, args ...any) {
	if !ok {
		*p = append(*p, &sdk.FieldError{Field: field, Err: fmt.Errorf("%w: "+format, append([]any{sdk.ErrInvalidDocument}, args...)...)})
	}
}

// Validate returns all errors in the line. Each is an [*sdk.FieldError]; several are joined.
func (l *Line) Validate() error {
	var p problems
	p.check(l.APIVersion == sdk.APIVersion, "apiVersion", "unsupported version %q (want %q)", l.APIVersion, sdk.APIVersion)
	p.check(len(l.Requires) == 0, "requires", "this version does not support the features %q", l.Requires)
	p.check(namePattern.MatchString(l.Name), "line", "bad name %q: %v (want %s)", l.Name, value.FlawOf(l.Name, namePattern), namePattern)
	p.check(l.Revision > 0, "revision", "must be positive, got %d", l.Revision)
	p.check(l.Set(l.Current) != nil, "current", "there is no version set %q", l.Current)
	p.check(l.Previous == "" || l.Set(l.Previous) != nil, "previous", "there is no version set %q", l.Previous)
	p.check(l.Previous != l.Current, "previous", "version set %q cannot be both previous and current", l.Previous)
	p.check(isPercent(l.Percent), "percent", "invalid percentage %v: want 0 to 100, with at most two decimals", l.Percent)
	p.check(l.Percent == 100 || l.Previous != "", "percent", "must be 100 when there is no previous version set, got %v", l.Percent)
	p = append(p, l.Gray.validateAsField("gray.")...)
	if l.Zero != nil {
		p.check(l.Zero.By != "", "zero.by", "the operator's name is required")
		p.check(l.PercentOf(l.Zero.Set) == 0, "percent", "the percentage is %v, but %s; an operator must lift it first", l.Percent, l.Zero)
	}
	l.validateSets(&p)
	return errors.Join(p...)
}

func (l *Line) validateSets(p *problems) {
	p.check(len(l.Sets) <= maxSets, "sets", "too many version sets: %d (limit %d); retire unused sets", len(l.Sets), maxSets)
	for i := range l.Sets {
		s, field := &l.Sets[i], fmt.Sprintf("sets[%d]", i)
		p.check(setNamePattern.MatchString(s.Name), field+".name", "bad name %q: %v (want %s)", s.Name, value.FlawOf(s.Name, setNamePattern), setNamePattern)
		p.check(l.Set(s.Name) == s, field+".name", "duplicate name %q", s.Name)
		p.check(!slices.Contains(l.Retired, s.Name), field+".name", "version set %q was retired: its name cannot be used again", s.Name)
		p.check(s.Closed >= 0 && s.Closed <= l.Revision && (s.Closed == 0) == (l.PercentOf(s.Name) > 0), field+".closed",
			"value %d is inconsistent: %v %% of new units of work use this version set at revision %d", s.Closed, l.PercentOf(s.Name), l.Revision)
		for _, name := range slices.Sorted(maps.Keys(s.Values)) {
			p.check(valueNamePattern.MatchString(name), field+".values", "bad name %q: %v (want %s)", name, value.FlawOf(name, valueNamePattern), valueNamePattern)
		}
	}
}

func isPercent(p float64) bool {
	return p >= 0 && p <= 100 && math.Abs(p*100-math.Round(p*100)) < 1e-6
}
