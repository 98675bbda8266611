package condition

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// Shadows finds what a comparison of all pairs finds.
func TestShadowsMatchesPairwiseComparison(t *testing.T) {
	patterns := rapid.SampledFrom([]Condition{
		{Attribute: "a", Glob: "1*"}, {Attribute: "a", Match: "^x"}, {Attribute: "a", List: "staff"}, {Attribute: "b", List: "staff"},
		{Attribute: "a", Version: &Between{From: "2"}}, {Attribute: "a", Network: []string{"10.0.0.0/8"}}, {Chance: 100},
	})
	found := 0
	property.Check(t, func(t *rapid.T) {
		rules := rapid.SliceOfN(rapid.SliceOfN(rapid.OneOf(genSmallCondition(1), patterns), 1, 2), 12, 12).Draw(t, "rules")
		applies := func(earlier, later int) bool { return (earlier+later)%5 != 0 }
		for i, got := range Shadows(rules, applies) {
			want := -1
			for j := range slices.Backward(rules[:i]) {
				if applies(j, i) && impliesAll(rules[i], rules[j]) {
					want, found = j, found+1
				}
			}
			if got != want {
				t.Fatalf("rule %d: got %d, want %d", i, got, want)
			}
		}
	})
	if found < 50 {
		t.Errorf("only %d pairs: too few to mean anything", found)
	}
}

// Rules with values of their own are not compared with each other.
func TestShadowsRunsInLinearTime(t *testing.T) {
	const n = 500
	for name, own := range map[string]func(v string) Condition{
		"in":     func(v string) Condition { return Condition{Attribute: "user", In: []string{v, v + "b"}} },
		"list":   func(v string) Condition { return Condition{Attribute: "user", List: v} },
		"prefix": func(v string) Condition { return Condition{Attribute: "user", Prefix: v} },
		"match":  func(v string) Condition { return Condition{Attribute: "user", Match: v} },
		"any": func(v string) Condition {
			return Condition{Any: []Condition{{Attribute: "user", In: []string{v}}, {Attribute: "tenant", In: []string{v}}}}
		},
	} {
		rules, pairs := make([][]Condition, n), 0
		for i := range rules {
			rules[i] = []Condition{{Attribute: "city", In: []string{"rome"}}, own(fmt.Sprint("u", i, "-"))}
		}
		Shadows(rules, func(int, int) bool { pairs++; return true })
		if pairs > n {
			t.Errorf("%s: %d pairs of %d rules are compared, want at most %d", name, pairs, n, n)
		}
	}
}
