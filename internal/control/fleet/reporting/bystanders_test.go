package reporting

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func withCensus(r sdk.Report, section string) sdk.Report {
	r.Sections[census.Section] = []json.RawMessage{json.RawMessage(section)}
	return r
}

func TestRelations(t *testing.T) {
	has := func(service, section string) sdk.Report { return withCensus(reportOf(service, section), "{}") }
	idle := func(service string) sdk.Report { return has(service, "{}") }
	calls := func(service, name string) sdk.Report { return has(service, `{"references":["`+name+`"]}`) }
	sends := func(service string) sdk.Report { return withCensus(idle(service), `{"facts":{"sends":["prod%paid"]}}`) }
	consumes := func(service string) sdk.Report { return has(service, `{"groups":{"g":{"topics":{"paid":{}}}}}`) }
	ch, unchanged := &sdk.Channel{Services: []string{"new", "x", "y"}}, []string{"x", "y"}
	for name, tt := range map[string]struct {
		reports     []sdk.Report
		isBystander bool
	}{
		"no link":                      {[]sdk.Report{idle("new"), idle("x")}, true},
		"common caller":                {[]sdk.Report{calls("y", "new"), calls("y", "x"), idle("x")}, true},
		"common callee":                {[]sdk.Report{calls("new", "y"), calls("x", "y")}, true},
		"gateway with an earlier SDK":  {[]sdk.Report{idle("new"), idle("x"), reportOf("gateway", "")}, true},
		"consumes from a bystander":    {[]sdk.Report{sends("y"), consumes("x")}, true},
		"caller":                       {[]sdk.Report{calls("x", "y"), calls("y", "new")}, false},
		"callee by an interface":       {[]sdk.Report{calls("new", "shop.X:*"), has("x", `{"interfaces":{"shop.X:1":null}}`)}, false},
		"callee by another channel":    {[]sdk.Report{calls("new", "z"), calls("z", "x"), idle("x")}, false},
		"consumer":                     {[]sdk.Report{calls("new", "y"), sends("y"), consumes("x")}, false},
		"producer":                     {[]sdk.Report{sends("x"), consumes("new")}, false},
		"unknown producer":             {[]sdk.Report{consumes("x")}, false},
		"worker":                       {[]sdk.Report{has("x", `{"groups":{"worker:mail":{}}}`)}, false},
		"earlier SDK":                  {[]sdk.Report{reportOf("x", "{}")}, false},
		"changed service hides a call": {[]sdk.Report{has("new", `{"cut":true}`), idle("x")}, false},
		"has never reported":           {[]sdk.Report{idle("new")}, false},
	} {
		r := Relations{}.Update(ch, unchanged, tt.reports)
		for _, got := range []Relations{r, r.Update(ch, unchanged, nil)} { // crashes change nothing
			if slices.Contains(got.Bystanders, "x") != tt.isBystander {
				t.Errorf("%s: got %+v, want x as a bystander: %t", name, got, tt.isBystander)
			}
		}
		r = r.Update(ch, unchanged, []sdk.Report{calls("new", "x")}).Update(ch, unchanged, []sdk.Report{idle("x")})
		if slices.Contains(r.Bystanders, "x") {
			t.Errorf("%s: got %+v after the new code has called x and crashed, want x as a neighbour", name, r)
		}
	}
}
