package line

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// engineVersionSets returns a valid line in which a percentage of units takes the new engine.
func engineVersionSets(revision int64, percent float64, edit ...func(*Line)) *Line {
	l := &Line{
		APIVersion: sdk.APIVersion, Name: "spark", Revision: revision, Current: "3.5", Previous: "3.4", Percent: percent, Gray: Gray{Key: "tenant"},
		Sets: []Set{{Name: "3.4", Values: map[string]string{"home": "/opt/spark-3.4"}}, {Name: "3.5", Values: map[string]string{"home": "/opt/spark-3.5"}}},
	}
	for _, e := range edit {
		e(l)
	}
	for i := range l.Sets {
		if l.PercentOf(l.Sets[i].Name) == 0 {
			l.Sets[i].Closed = 1
		}
	}
	return l
}

func document(t testing.TB, l *Line) string {
	t.Helper()
	text, err := l.Document()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestDocument(t *testing.T) {
	want := engineVersionSets(7, 20, func(l *Line) {
		l.Gray.Entry = []Rule{{Name: "own", When: []condition.Condition{{Attribute: "tenant", In: []string{"own"}}}, Take: Current}}
		l.Retired = []string{"3.3"}
	})
	text := document(t, want)
	got, err := Parse(text + "later: {a: b}\n")
	if err != nil {
		t.Fatal(err)
	}
	if again := document(t, got); again != text {
		t.Errorf("got\n%s\nwant\n%s", again, text)
	}
	if _, err := Parse(strings.Replace(text, "revision: 7", "revision: 7\nrequires: [moons]", 1)); !errors.Is(err, sdk.ErrInvalidDocument) || !strings.Contains(err.Error(), "line 4: requires") {
		t.Errorf("a feature that nobody knows: %v", err)
	}
}

func TestValidate(t *testing.T) {
	for name, tt := range map[string]struct {
		edit func(*Line)
		want string
	}{
		"no such set":        {func(l *Line) { l.Current = "4" }, `current: invalid document: there is no version set "4"`},
		"one set twice":      {func(l *Line) { l.Previous = l.Current }, `previous: invalid document: version set "3.5" cannot be both previous and current`},
		"too much":           {func(l *Line) { l.Percent = 101 }, "percent: invalid document: invalid percentage 101"},
		"three decimals":     {func(l *Line) { l.Percent = 0.001 }, "percent: invalid document: invalid percentage 0.001"},
		"nothing to go back": {func(l *Line) { l.Previous = "" }, "percent: invalid document: must be 100 when there is no previous version set, got 20"},
		"a fault":            {func(l *Line) { l.Zero = &Zero{Set: "3.5", By: "ann", Why: "wrong sums"} }, "by ann: wrong sums; an operator must lift it first"},
		"a name again":       {func(l *Line) { l.Retired = []string{"3.4"} }, `sets[0].name: invalid document: version set "3.4" was retired`},
		"two of a name":      {func(l *Line) { l.Sets = append(l.Sets, l.Sets[0]) }, `sets[2].name: invalid document: duplicate name "3.4"`},
		"open, but closed":   {func(l *Line) { l.Sets[0].Closed = 1 }, "sets[0].closed: invalid document: value 1 is inconsistent: 80 % of new units of work use this version set"},
		"bad value":          {func(l *Line) { l.Sets[0].Values = map[string]string{"a b": ""} }, `sets[0].values: invalid document: bad name "a b"`},
		"bad rule":           {func(l *Line) { l.Gray.Entry = []Rule{{Name: "x", Take: "blue"}} }, `gray.entry[0].take: invalid document: unknown value "blue" (want current or previous)`},
		"bad condition": {func(l *Line) {
			l.Gray.Entry = []Rule{{Name: "x", Take: Current, When: []condition.Condition{{Attribute: "a"}}}}
		},
			"gray.entry[0].when[0]: invalid document: the condition has no operator"},
		"bad ring": {func(l *Line) { l.Gray.Rings = []sdk.Ring{{Name: "G0", UpTo: 20}} }, "gray.rings[0].upTo: invalid document: must be 100 for the last tenant ring, got 20"},
	} {
		l := engineVersionSets(7, 20)
		tt.edit(l)
		if err := l.Validate(); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
	if err := engineVersionSets(7, 20).Validate(); err != nil {
		t.Errorf("the line that all of them change: %v", err)
	}
}
