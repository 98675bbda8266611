package preview

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPreviewNamesExternalInstancesWithoutVersion(t *testing.T) {
	for name, c := range map[string]struct {
		version, deployed string
		wantRisk          bool
	}{
		"no version":   {"", "order, stock", true},
		"version":      {"v1", "order, stock", false},
		"not deployed": {"", "order", false},
	} {
		p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1\nfirst: blue\ndeploy: {command: none, services: [" + c.deployed + "]}\n")
		if err != nil {
			t.Fatal(err)
		}
		report := sdk.Report{
			Identity: sdk.Identity{Service: "stock", Color: sdk.Blue, Version: sdk.Guarded},
			Sections: map[string][]json.RawMessage{"guard": {json.RawMessage(`{"i":[{"a":"10.0.0.1:80","v":"` + c.version + `"}]}`)}},
		}
		risks := findRisks(p, newEstate(newIdleChannel(p, []string{"order", "stock"}), report).withRoster())
		if got := slices.ContainsFunc(risks, func(r Risk) bool { return strings.Contains(r.Text.String(), "stock have no version") }); got != c.wantRisk {
			t.Errorf("%s: got %v, want a risk about the version: %t", name, risks, c.wantRisk)
		}
	}
}

func TestPreviewNamesGuardsAndWorkOfExternalServices(t *testing.T) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1\nfirst: blue\ndeploy: {command: none, services: [order]}\n")
	if err != nil {
		t.Fatal(err)
	}
	for want, service := range map[string]fleet.ExternalService{
		"no guard reports for them: apply will refuse the plan (run bluegreen registry guard --channel shop)": {Name: "order", LacksGuard: true},
		"rule a.condition-router has conditions of a user: apply will refuse":                                 {Name: "stock", ForeignRules: []string{"a.condition-router"}},
		"order consumes messages without the SDK, as consumer group books, mail":                              {Name: "order", ConsumerGroups: []string{"books", "mail"}},
		"with NAMESRV_ADDR": {Name: "order"},
		"":                  {Name: "stock", ConsumerGroups: []string{"books"}}, // it is not deployed
	} {
		e := newEstate(newIdleChannel(p, []string{"order", "stock"}))
		e.Channels[0].External = []fleet.ExternalService{service}
		risks := setupRisks(p, e)
		if len(risks) != min(len(want), 1) || len(risks) > 0 && !strings.Contains(risks[0].String(), want) {
			t.Errorf("%+v: got %v, want %q", service, risks, want)
		}
	}
}
