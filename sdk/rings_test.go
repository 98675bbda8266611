package sdk

import (
	"fmt"
	"strings"
	"testing"
)

// channelWithRings returns a channel with rings. The colour gray has the new code and the share open.
func channelWithRings(gray Color, open int) *Channel {
	return channel(func(c *Channel) {
		c.Key, c.Requires, c.Release = "tenant", []string{"rings"}, Release{ID: "one", Stable: gray.Other()}
		c.Rings = []Ring{{Name: "G0", UpTo: 20, In: []string{"own", "demo"}}, {Name: "G1", UpTo: 40, In: []string{"friend"}}, {Name: "G2", UpTo: 100}}
		c.Share = PerColor[int]{}.With(gray, open).With(gray.Other(), 100-open)
	})
}

// TestRings: rings open in order, no tenant leaves the new code while the share grows, and each
// tenant stays in one ring. This holds for both colours.
func TestRings(t *testing.T) {
	names := []string{"own", "demo", "friend"}
	for i := range 4000 {
		names = append(names, fmt.Sprintf("tenant-%d", i))
	}
	for _, gray := range Colors {
		in, rings := map[string]bool{}, map[string]Reason{}
		for _, open := range []int{0, 1, 20, 40, 60, 80, 100} {
			r := rulesOf(channelWithRings(gray, open))
			others := 0
			for _, name := range names {
				d := r.DecideRoot(Caller{}, Request{Seed: 7, Attributes: attributes("tenant", name)}, nil)[0]
				if rings[name] != "" && rings[name] != d.Reason {
					t.Fatalf("%s was in %s, is in %s", name, rings[name], d.Reason)
				}
				if in[name] && d.Color != gray {
					t.Fatalf("%s has left %s when its share grew to %d", name, gray, open)
				}
				rings[name], in[name] = d.Reason, d.Color == gray
				if in[name] && strings.HasPrefix(name, "tenant-") {
					others++
				}
			}
			if got, want := [3]bool{in["own"], in["demo"], in["friend"]}, [3]bool{open >= 20, open >= 20, open >= 40}; got != want && open != 1 {
				t.Errorf("%s at %d: own, demo and friend are %v, want %v", gray, open, got, want)
			}
			want := max(0, open-40) * 4000 / 60 // the ring of all other tenants is 40 to 100
			if others < want-200 || others > want+200 {
				t.Errorf("%s at %d: %d other tenants, want about %d", gray, open, others, want)
			}
		}
		if rings["own"] != "ring:G0" || rings["friend"] != "ring:G1" || rings["tenant-1"] != "ring:G2" {
			t.Errorf("rings %s, %s, %s", rings["own"], rings["friend"], rings["tenant-1"])
		}
	}
	r := rulesOf(channelWithRings(Blue, 20))
	if n := testing.AllocsPerRun(100, func() { r.channelByService["order"].decide(Request{Attributes: attributes()}) }); n != 0 {
		t.Errorf("%.0f allocations, want 0", n)
	}
	views := r.ExplainEntry("shop", Request{Attributes: attributes("tenant", "friend")})
	if len(views) != 3 || views[0].Answer != "no" || views[1].Answer != "yes" || views[2].Answer != "no" || views[1].Lines[0].Answer != "yes" {
		t.Errorf("explained as %+v", views)
	}
}

func TestRingsAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		edit func(*Channel)
		want string
	}{
		"overlap":      {func(c *Channel) { c.Rings[1].In = []string{"x", "own"} }, `rings[1].in[1]: invalid document: tenant "own" is already in ring G0`},
		"same list":    {func(c *Channel) { c.Rings[0].List, c.Rings[1].List = "a", "a" }, "rings[1].list: invalid document: list a is already used by tenant ring G0"},
		"falling":      {func(c *Channel) { c.Rings[1].UpTo = 20 }, "rings[1].upTo: invalid document: percentages must increase from one tenant ring to the next, up to 100; got 20 after 20"},
		"above 100":    {func(c *Channel) { c.Rings[2].UpTo = 101 }, "rings[2].upTo: invalid document: percentages must increase from one tenant ring to the next, up to 100; got 101 after 40"},
		"not all":      {func(c *Channel) { c.Rings[2].UpTo = 99 }, "rings[2].upTo: invalid document: must be 100 for the last tenant ring, got 99"},
		"nobody else":  {func(c *Channel) { c.Rings[2].In = []string{"x"} }, "rings[2]: invalid document: the last ring contains all remaining tenants"},
		"no key":       {func(c *Channel) { c.Key = "" }, "key: invalid document: required with rings"},
		"not required": {func(c *Channel) { c.Requires = nil }, `requires: invalid document: the document uses feature "rings" and must list it in requires`},
		"same name":    {func(c *Channel) { c.Rings[1].Name = "G0" }, `rings[1].name: invalid document: duplicate name "G0"`},
		"zero":         {func(c *Channel) { c.Zero = &Zero{Color: Blue, By: "ann", Why: "errors"} }, "share.blue: invalid document: the share is 20, but blue is kept at zero since 0001-01-01T00:00:00Z by ann: errors; an operator must lift it first"},
	} {
		ch := channelWithRings(Blue, 20)
		tt.edit(ch)
		if err := ch.Validate(); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %s", name, err, tt.want)
		}
	}
}
