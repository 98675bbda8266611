package view

import (
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// classifyLane parses "service/color/n@lane".
func classifyLane(x string) Class {
	rest, lane, _ := strings.Cut(x, "@")
	c := classify(rest)
	c.Lane = lane
	return c
}

func TestPickInLanes(t *testing.T) {
	rules := sdk.NewRules(sdk.FromSource, sdk.Index{Lanes: map[string]sdk.Lane{
		"f-1": {Services: []string{"order"}, Parent: "next"}, "next": {Services: []string{"order", "stock"}},
	}}, []*sdk.Channel{channel("checkout", "order")})
	blue := requestWithDecision("checkout", sdk.Blue).Carried
	for _, c := range []struct {
		name, instances, lane, want, serves string
		empty                               bool
	}{
		{"its own", "order/blue/1 order/green/2 order//3@f-1", "f-1", "order//3@f-1", "f-1", false},
		{"others leave it alone, and keep to their colour", "order/blue/1 order/green/2 order//3@f-1", "", "order/blue/1", "", false},
		{"the parent's", "order/blue/1 order//3@next", "f-1", "order//3@next", "next", true},
		{"the baseline's, of the request's colour", "order/blue/1 order/green/2 order//3@f-2", "f-1", "order/blue/1", "", true},
		{"no lane is there at all", "order/blue/1 order/green/2", "f-1", "order/blue/1", "", true},
		{"the parent names the service", "stock//1 stock//2@next", "f-1", "stock//2@next", "next", false},
		{"a lane that does not name the service", "coupon//1 coupon//2@f-1", "f-1", "coupon//1", "", false},
		{"a service behind the same interface", "order/blue/1 stock//2@next", "f-1", "stock//2@next", "next", false},
		{"only a lane has instances", "order//3@f-1", "", "", "", false},
		{"only another lane has instances", "order//3@f-2", "f-1", "", "", true},
		{"the lane needs no baseline", "order//3@f-1", "f-1", "order//3@f-1", "f-1", false},
	} {
		v := New(strings.Fields(c.instances), classifyLane)
		v.Lists(func(list []string) {
			if len(list) == 0 {
				t.Errorf("%s: a list is empty, but balancers identify a list by its first element", c.name)
			}
		})
		req := sdk.Request{Carried: blue, Lane: c.lane}
		for range 2 { // a cached result must not be one of another lane
			got := v.Pick(rules, sdk.Caller{}, req, sdk.Decision{})
			if strings.Join(got.Instances, " ") != c.want || got.Lane != c.serves || got.LaneEmpty != c.empty {
				t.Errorf("%s: %v by %q, empty %t; want %s by %q, %t", c.name, got.Instances, got.Lane, got.LaneEmpty, c.want, c.serves, c.empty)
			}
		}
	}
	v := New(strings.Fields("order/blue/1 order/green/2 order//3@f-1"), classifyLane)
	if got := v.Baseline(); !slices.Equal(got, []string{"order/blue/1", "order/green/2"}) {
		t.Errorf("baseline %v", got)
	}
	var seen sdk.Sights
	if v.Sights(&seen, func(x string) (string, bool) { return x, true }); len(seen.Uncoloured) > 0 {
		t.Errorf("who is in a lane is said to have no colour: %v", seen.Uncoloured)
	}
	req := sdk.Request{Carried: blue, Lane: "f-1"}
	if n := testing.AllocsPerRun(100, func() { v.Pick(rules, sdk.Caller{}, req, sdk.Decision{}) }); n != 0 {
		t.Errorf("%v allocations of a pick in a lane, want 0", n)
	}
}
