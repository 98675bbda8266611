package versionset

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

func newSet(name string) line.Set {
	return line.Set{Name: name, Values: map[string]string{"home": "/opt/" + name}}
}

// applySteps applies steps to a line that begins with set a. It returns the result of the last one.
func applySteps(t *testing.T, steps ...Step) (*line.Line, error) {
	t.Helper()
	l, sign := newDocument("spark", newSet("a")), sdk.PublishInfo{By: "ann"}
	l.Revision = 1
	for i, s := range steps {
		next, err := s.apply(l, 0, sign)
		if err != nil {
			if i < len(steps)-1 {
				t.Fatalf("%s: %v", s.description, err)
			}
			return l, err
		}
		l = next
	}
	return l, nil
}

// summarizeSets describes a line in one line of text: its sets with their percentages, and the closed
// ones in brackets.
func summarizeSets(l *line.Line) string {
	var parts []string
	for _, s := range l.Sets {
		if p := l.PercentOf(s.Name); p > 0 {
			parts = append(parts, fmt.Sprintf("%s=%v", s.Name, p))
		} else {
			parts = append(parts, fmt.Sprintf("(%s since %d)", s.Name, s.Closed))
		}
	}
	return fmt.Sprintf("%d %s|%s: %s", l.Revision, l.Current, l.Previous, strings.Join(parts, " "))
}

func TestStepsChangeTheDocumentOrAreRefused(t *testing.T) {
	a, b, c := newAddSetStep(newSet("a")), newAddSetStep(newSet("b")), newAddSetStep(newSet("c"))
	other := newSet("a")
	other.Values = map[string]string{"home": "/elsewhere"}
	for _, tt := range []struct {
		name  string
		steps []Step
		want  string // the line or the error
	}{
		{"a new set waits", []Step{b}, "2 a|: a=100 (b since 2)"},
		{"the same set again", []Step{a}, "1 a|: a=100"},
		{"another set of the name", []Step{newAddSetStep(other)}, "cannot be changed"},
		{"swapped at zero", []Step{b, Swap("b", 0)}, "3 b|a: a=100 (b since 2)"},
		{"growing", []Step{b, Swap("b", 20), Percent(60)}, "4 b|a: a=40 b=60"},
		{"all", []Step{b, Swap("b", 20), Percent(100), Percent(100)}, "4 b|a: (a since 4) b=100"},
		{"rolled back half way", []Step{b, Swap("b", 20), Rollback()}, "4 a|: a=100 (b since 4)"},
		{"rolled back at the end", []Step{b, Swap("b", 100), Rollback()}, "4 a|: a=100 (b since 4)"},
		{"rolled back twice", []Step{b, Swap("b", 100), Rollback(), Rollback()}, "no previous version set to replace a"},
		{"two new ones at once", []Step{b, c, Swap("b", 20), Swap("c", 20)}, "20 % of new units of work use set b and the rest use a: raise one"},
		{"a better one before the first unit", []Step{b, c, Swap("b", 0), Swap("c", 1)}, "5 c|a: a=99 (b since 2) c=1"},
		{"the next release", []Step{b, c, Swap("b", 100), Swap("c", 1)}, "5 c|b: (a since 4) b=99 c=1"},
		{"swapped to the current set", []Step{Swap("a", 100)}, "a is already the current version set"},
		{"swapped to the serving set", []Step{b, Swap("b", 0), Swap("a", 1)}, "all new units of work already use set a"},
		{"unknown", []Step{Swap("x", 1)}, `no such version set: "x"`},
		{"no previous set for the other units", []Step{Percent(50)}, "no previous version set for the remaining units of work"},
		{"a fault", []Step{b, Swap("b", 60), Zero("sums")}, "4 b|a: a=100 (b since 4)"},
		{"a fault again", []Step{b, Swap("b", 60), Zero("sums"), Zero("sums")}, "4 b|a: a=100 (b since 4)"},
		{"a fault, and the ramp goes on", []Step{b, Swap("b", 60), Zero("sums"), Percent(80)}, "b is kept at zero since"},
		{"a fault, and the next one", []Step{b, c, Swap("b", 60), Zero("sums"), Swap("c", 1)}, "an operator must lift it first"},
		{"a fault, lifted", []Step{b, Swap("b", 60), Zero("sums"), Lift(), Percent(20)}, "6 b|a: a=80 b=20"},
		{"a fault of the only set", []Step{Zero("sums")}, "no previous version set to replace a"},
		{"an alert that goes on", []Step{b, Swap("b", 60), Rollback(), Zero("sums")}, "no previous version set to replace a"},
		{"nothing to lift", []Step{Lift()}, "no version set is kept at zero"},
		{"retired", []Step{b, Swap("b", 100), newRetireStep("a")}, "4 b|: b=100"},
		{"retired twice", []Step{b, Swap("b", 100), newRetireStep("a"), newRetireStep("a")}, "4 b|: b=100"},
		{"retired, then back", []Step{b, Swap("b", 100), newRetireStep("a"), a}, "belongs to a retired version set"},
		{"retired while new units take it", []Step{b, Swap("b", 99), newRetireStep("a")}, "1 % of new units of work use set a"},
		{"retired after a fault", []Step{b, Swap("b", 9), Zero("sums"), Rollback(), newRetireStep("b"), Lift()}, "7 a|: a=100"},
		{"retired at zero", []Step{b, Swap("b", 0), newRetireStep("b")}, "roll back first"},
	} {
		l, err := applySteps(t, tt.steps...)
		got := summarizeSets(l)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) || err == nil && got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
		if r := (&RefusedError{}); err != nil && !errors.As(err, &r) {
			t.Errorf("%s: a %T", tt.name, err)
		}
	}
}

// After a restore from an old backup, a step gets a higher revision than all processes have. The
// earlier revisions in between do not prove that a set is closed.
func TestNewRevisionExceedsReportedRevisions(t *testing.T) {
	l, err := applySteps(t, newAddSetStep(newSet("b")), Swap("b", 100))
	if err != nil {
		t.Fatal(err)
	}
	next, err := newAddSetStep(newSet("c")).apply(l, 9, sdk.PublishInfo{})
	if err != nil || summarizeSets(next) != "10 b|a: (a since 10) b=100 (c since 10)" {
		t.Errorf("got %s, %v", summarizeSets(next), err)
	}
}

// After any sequence of steps, the document is valid and each unit has a set. A refused step
// changes nothing. No step removes a set that new units take.
func TestAnySequenceOfStepsKeepsDocumentValid(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		l := newDocument("spark", newSet("a"))
		l.Revision = 1
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			name, percent := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "set"), float64(rapid.IntRange(0, 5).Draw(t, "fifths"))*20
			s := rapid.SampledFrom([]Step{newAddSetStep(newSet(name)), Swap(name, percent), Percent(percent), Rollback(), Zero(""), Lift(), newRetireStep(name)}).Draw(t, "step")
			before := summarizeSets(l)
			next, err := s.apply(l, 0, sdk.PublishInfo{By: "ann"})
			if summarizeSets(l) != before {
				t.Fatalf("%s changes the present document: %s, before %s", s.description, summarizeSets(l), before)
			}
			if r := (&RefusedError{}); errors.As(err, &r) {
				continue
			}
			if err != nil {
				t.Fatalf("%s after %s: %v", s.description, before, err)
			}
			taken := 0.0
			for _, s := range next.Sets {
				taken += next.PercentOf(s.Name)
			}
			if taken != 100 {
				t.Fatalf("%s after %s: %v %% of units have a set", s.description, before, taken)
			}
			for _, old := range l.Sets {
				if next.Set(old.Name) == nil && l.PercentOf(old.Name) > 0 {
					t.Fatalf("%s after %s removes a set that units take", s.description, before)
				}
			}
			if l.Zero != nil && next.Zero != nil && next.PercentOf(l.Zero.Set) > 0 {
				t.Fatalf("%s after %s gives units to the set that had a fault", s.description, before)
			}
			l = next
		}
	})
}
