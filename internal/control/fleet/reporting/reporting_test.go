package reporting

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func reportOf(service, section string, caps ...string) sdk.Report {
	r := sdk.Report{Identity: sdk.Identity{Service: service}, Caps: caps}
	if section != "" {
		r.Sections = map[string][]json.RawMessage{inventory.Section: {json.RawMessage(section)}}
	}
	return r
}

func TestFindScope(t *testing.T) {
	const provides = `{"interfaces":{"shop.Order:1.0":null}}`
	order := reportOf("order", provides)
	calls := func(service, name string) sdk.Report { return reportOf(service, `{"references":["`+name+`"]}`) }
	for name, tt := range map[string]struct {
		reports  []sdk.Report
		isCaller bool
	}{
		"calls nothing":           {[]sdk.Report{order, reportOf("x", "{}")}, false},
		"is only called":          {[]sdk.Report{calls("order", "x"), reportOf("x", "{}")}, false},
		"calls a Java service":    {[]sdk.Report{order, calls("x", "java.Tax")}, false},
		"which may be our own":    {[]sdk.Report{calls("x", "java.Tax")}, true},
		"calls the service":       {[]sdk.Report{order, calls("x", "order")}, true},
		"calls any version":       {[]sdk.Report{order, calls("x", "shop.Order:*")}, true},
		"calls through another":   {[]sdk.Report{order, calls("x", "y"), calls("y", "order")}, true},
		"through an unknown one":  {[]sdk.Report{order, calls("x", "y"), reportOf("y", "")}, true},
		"one process calls":       {[]sdk.Report{order, calls("x", "order"), reportOf("x", "{}")}, true},
		"has no inventory":        {[]sdk.Report{order, reportOf("x", "")}, true},
		"has a cut inventory":     {[]sdk.Report{order, reportOf("x", `{"cut":true}`)}, true},
		"has no process":          {[]sdk.Report{order}, true},
		"may send to a consumer":  {[]sdk.Report{reportOf("order", provides, "mq"), reportOf("x", "{}", "mq history")}, true},
		"sends without consumers": {[]sdk.Report{order, reportOf("x", "{}", "mq history")}, false},
	} {
		if s := FindScope([]string{"order"}, []string{"x"}, nil, tt.reports); s.Includes("x") != tt.isCaller || !s.Includes("y") {
			t.Errorf("%s: got %+v, want x included: %t", name, s, tt.isCaller)
		}
	}
}

func fleetOf(size, services int) (ch *sdk.Channel, reports []*sdk.Report) {
	ch = &sdk.Channel{Share: sdk.Both(1), Release: sdk.Release{Trial: sdk.Blue}}
	for i := range services {
		ch.Services = append(ch.Services, fmt.Sprint("service-", i))
	}
	r := rand.New(rand.NewPCG(uint64(size), 52))
	for i := range size {
		id := sdk.Identity{Service: ch.Services[i/2%services], Color: sdk.Colors[i%2], Boot: fmt.Sprint(r.Uint64())}
		reports = append(reports, &sdk.Report{Identity: id, Traffic: 100})
	}
	return ch, reports
}

func TestAllotmentKeepsTheBudgets(t *testing.T) {
	for _, size := range []int{200, 500, 2000, 5000} {
		for _, services := range []int{1, 10, 100} {
			ch, reports := fleetOf(size, services)
			r, total, prompt, hasWitness := Allot(ch, reports, Scope{}), 0, 0, map[string]bool{}
			for _, p := range reports {
				key, rank := fleet.ServiceColorKey(p.Identity), outcome.Rank(p.Identity.Boot)
				if highest, isLimited := r.Witnesses[key]; !isLimited || rank <= highest {
					total, prompt, hasWitness[key] = total+stateBytes+methodBytes+r.WitnessBytes, prompt+1, true
				} else if total += stateBytes + r.BriefBytes; p.Identity.Color == sdk.Blue && (r.Sample == 0 || rank < r.Sample) {
					prompt++
				}
			}
			if total > 5e6 || prompt > 500 || len(hasWitness) != 2*services {
				t.Errorf("%d processes in %d services: got %d bytes, %d prompt reports a slot, witnesses in %d groups", size, services, total, prompt, len(hasWitness))
			}
		}
	}
}

func TestSnapshotRisk(t *testing.T) {
	for _, tt := range []struct {
		size   int
		isRisk bool
	}{{1000, false}, {2000, true}} {
		text, _ := SnapshotRisk(make([]sdk.Report, tt.size), func(string) bool { return true })
		if text.IsZero() == tt.isRisk {
			t.Errorf("%+v: got %q", tt, text)
		}
	}
}
