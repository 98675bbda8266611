package line

import (
	"fmt"
	"math"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// attributesFromPairs returns the attributes of a unit, given as pairs of name and value.
func attributesFromPairs(kv ...string) sdk.Attributes {
	return func(name string) (string, bool) {
		for i := 0; i < len(kv); i += 2 {
			if kv[i] == name {
				return kv[i+1], true
			}
		}
		return "", false
	}
}

func choose(l *Line, attributes ...string) Choice {
	return NewChooser(l).Choose(sdk.Request{Attributes: attributesFromPairs(attributes...)})
}

func TestChoose(t *testing.T) {
	rules := func(l *Line) {
		l.Gray.Entry = []Rule{
			{Name: "own", When: []condition.Condition{{Attribute: "tenant", In: []string{"own"}}}, Take: Current},
			{Name: "bank", When: []condition.Condition{{Attribute: "tenant", In: []string{"bank"}}}, Take: Previous},
		}
	}
	for _, tt := range []struct {
		percent float64
		tenant  string
		want    string
		reason  sdk.Reason
	}{
		{0, "own", "3.4", sdk.ByKey}, // at 0 %, rules make no exceptions
		{0.01, "own", "3.5", "entry:own"},
		{99.99, "bank", "3.4", "entry:bank"},
		{100, "bank", "3.5", sdk.ByKey}, // at 100 % neither: the previous set may be removed
		{100, "", "3.5", sdk.ByShare},
	} {
		got := choose(engineVersionSets(7, tt.percent, rules), "tenant", tt.tenant)
		if want := (Choice{tt.want, tt.reason, 7}); got != want {
			t.Errorf("%v %%, tenant %q: got %+v, want %+v", tt.percent, tt.tenant, got, want)
		}
	}
	buckets := func(l *Line) {
		l.Gray.Rings = []sdk.Ring{{Name: "G0", UpTo: 20, In: []string{"own"}}, {Name: "G1", UpTo: 100}}
	}
	for percent, want := range map[float64]string{0: "3.4", 20: "3.5", 100: "3.5"} {
		if got := choose(engineVersionSets(7, percent, buckets), "tenant", "own"); got.Set != want || got.Reason != "ring:G0" {
			t.Errorf("first bucket at %v %%: got %+v, want %s", percent, got, want)
		}
	}
}

// An increased percentage keeps every tenant on the current set, for any steps.
func TestLargerPercentageKeepsAllTenants(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		less := float64(rapid.IntRange(0, 100_00).Draw(t, "less")) / 100
		more := float64(rapid.IntRange(int(math.Round(less*100)), 100_00).Draw(t, "more")) / 100
		tenant := rapid.String().Draw(t, "tenant")
		if choose(engineVersionSets(1, less), "tenant", tenant).Set == "3.5" && choose(engineVersionSets(2, more), "tenant", tenant).Set != "3.5" {
			t.Errorf("tenant %q is in at %v %%, but not at %v %%", tenant, less, more)
		}
	})
}

// chiSquarePValue returns the probability of a deviation of at least this size by chance: chi-square with one
// degree of freedom.
func chiSquarePValue(n, all int, percent float64) float64 {
	want := float64(all) * percent / 100
	off := (float64(n) - want) * (float64(n) - want)
	return math.Erfc(math.Sqrt((off/want + off/(float64(all)-want)) / 2))
}

func TestSplitIsEven(t *testing.T) {
	const all, leastP = 100_000, 0.001
	if got := chiSquarePValue(20_500, all, 20); got > leastP {
		t.Fatalf("the judge lets 20.5 %% pass for 20 %%: p = %g", got)
	}
	for _, percent := range []float64{1, 20, 40, 60, 80, 99} {
		c := NewChooser(engineVersionSets(1, percent))
		next := NewChooser(engineVersionSets(1, percent, func(l *Line) { l.Current, l.Sets[1].Name = "3.6", "3.6" }))
		tenants, units, both := 0, 0, 0
		for i := range all {
			name := attributesFromPairs("tenant", "tenant-"+strconv.Itoa(i))
			in := c.Choose(sdk.Request{Attributes: name}).Set == "3.5"
			if in {
				tenants++
			}
			if in && next.Choose(sdk.Request{Attributes: name}).Set == "3.6" {
				both++
			}
			if c.Choose(sdk.Request{Seed: sdk.Seed(i)}).Set == "3.5" { // a unit without a tenant
				units++
			}
		}
		for what, got := range map[string]float64{"tenants": chiSquarePValue(tenants, all, percent), "units": chiSquarePValue(units, all, percent), "who is first twice": chiSquarePValue(both, tenants, percent)} {
			if got < leastP {
				t.Errorf("%v %% of %s: p = %g, want %g or more", percent, what, got, leastP)
			}
		}
	}
}

func TestLists(t *testing.T) {
	l := engineVersionSets(1, 1, func(l *Line) {
		l.Gray.Entry = []Rule{{Name: "friends", When: []condition.Condition{{Attribute: "tenant", List: "friends"}}, Take: Current}}
	})
	friends, err := condition.NewList(condition.Header{Name: "friends"}, "ann")
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(l.Gray.Channel().Lists()); got != "[friends]" {
		t.Errorf("names %s", got)
	}
	if got := NewChooser(l, friends).Choose(sdk.Request{Attributes: attributesFromPairs("tenant", "ann")}); got.Reason != "entry:friends" {
		t.Errorf("got %+v", got)
	}
	views := NewChooser(l, friends).Explain(sdk.Request{Attributes: attributesFromPairs("tenant", "ann")})
	if len(views) != 1 || views[0].Take != Current || views[0].Answer != "yes" || views[0].Lines[0].Value != "ann" {
		t.Errorf("explained as %+v", views)
	}
	l = engineVersionSets(1, 0, func(n *Line) { n.Gray = l.Gray })
	if views = NewChooser(l, friends).Explain(sdk.Request{}); views[0].Skipped != "no new unit of work uses the current set" {
		t.Errorf("at zero explained as %+v", views)
	}
}

func TestChooseAllocatesNothing(t *testing.T) {
	c, tenant := NewChooser(engineVersionSets(1, 20)), attributesFromPairs("tenant", "own")
	if n := testing.AllocsPerRun(100, func() { c.Choose(sdk.Request{Attributes: tenant}) }); n != 0 {
		t.Errorf("%.0f allocations, want 0", n)
	}
}
