package preview

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWorkOfTheNewCode(t *testing.T) {
	p, err := plan.Parse(`{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {steps: [25], hold: 0s},
		messages: {ramp: true, except: [order audit, order typo]}, jobs: {ramp: true}}`)
	if err != nil {
		t.Fatal(err)
	}
	e := newEstate(newIdleChannel(p, []string{"order"}))
	for _, c := range sdk.Colors {
		e.Reports = append(e.Reports, sdk.Report{Identity: sdk.Identity{Service: "order", Color: c}, Sections: map[string][]json.RawMessage{inventory.Section: {fmt.Appendf(nil, `{
			"groups": {"audit": {"divides": true, "topics": {"t": {"colors": true}}}, "cache": {"broadcast": true}, "index": {"divides": true, "topics": {"t": {"queues": 8}}},
				"mixed": {"divides": %t, "topics": {"t": {}}}, "tags": {"divides": true, "topics": {"t": {"queues": 2, "selector": "tags %s"}}}},
			"jobs": {"settle": "", "sweep": ""}, "shards": {"settle": 1, "sweep": 8}}`, c == sdk.Blue, c)}}})
	}
	f, err := lookAt(p, e)
	if err != nil {
		t.Fatal(err)
	}
	const late = "nothing during the ramp, maybe a part from step 7, all from step 9"
	for _, want := range []string{
		"order group audit: the messages of its requests from step 5; of those without a colour, " + late + " (messages.ramp is off for it)",
		"order group cache: all broadcasts from step 4", "order group index: 2 of 8 queues from step 5, all from step 6",
		"order group mixed: " + late + " (a member uses", "order job settle: all runs from step 6", "order job sweep: 2 of 8 shards from step 5, all from step 6",
		"group index of order is not migrated", `no process reports "order typo"`,
	} {
		if got := fmt.Sprint(f.Work, f.Risks); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
	want := &sdk.WorkRamp{Color: sdk.Blue, Groups: []string{"order/index"}, Jobs: []string{"order/settle", "order/sweep"}}
	if got := difference.Compare(e.Channel(), e.Reports, nil).WorkRamp(sdk.Blue, p.Ramps); !reflect.DeepEqual(got, want) {
		t.Errorf("the rules get %+v, want %+v", got, want)
	}
}

// A consumer of rmq5 cannot divide its queues, but it can migrate its group.
func TestMigrationOfAGroupThatIsNotRamped(t *testing.T) {
	p, err := plan.Parse(`{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {steps: [25], hold: 0s},
		messages: {ramp: true, migrate: true}}`)
	if err != nil {
		t.Fatal(err)
	}
	e := newEstate(newIdleChannel(p, []string{"order"}))
	for _, c := range sdk.Colors {
		sections := map[string][]json.RawMessage{inventory.Section: {json.RawMessage(`{"groups": {"stock": {"topics": {"t": {}}}}}`)}}
		e.Reports = append(e.Reports, sdk.Report{Identity: sdk.Identity{Service: "order", Color: c}, Sections: sections})
	}
	f, err := lookAt(p, e)
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(f.Work, f.Risks)
	for text, want := range map[string]bool{"stock: the messages of its requests from step 5": true, "step 1 migrates": true, "is not migrated": false} {
		if strings.Contains(got, text) != want {
			t.Errorf("got %s, want %q in it: %t", got, text, want)
		}
	}
}

func TestDefaultMigrationCoversOnlyWhatIsChangedAndSafe(t *testing.T) {
	const migrates = "step 1 migrates"
	for name, tt := range map[string]struct {
		lines, topicOfAlarm string
		copiesSettings      bool
		want                string // "": neither a migration nor a risk
	}{
		"a changed service":        {"order: v2}}", "t", true, migrates},
		"another service":          {"pay: v2}}", "t", true, ""},
		"a listed present version": {"order: v1, pay: v2}}", "t", true, ""},
		"a proxy":                  {"order: v2}}", "t", false, "cannot copy its settings"},
		"a reader of dead letters": {"order: v2}}", "%DLQ%stock", true, "group alarm reads its dead letters"},
		"migrate: true":            {"pay: v2}}, messages: {migrate: true}", "%DLQ%stock", false, migrates},
		"migrate: false":           {"order: v2}}, messages: {migrate: false}", "t", true, "the plan has migrate: false"},
	} {
		e := newEstate(newIdleChannel(&plan.Plan{Channel: "shop"}, []string{"order", "pay"}))
		e.Reports = []sdk.Report{{Identity: sdk.Identity{Service: "ops"}, Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: "alarm", Topics: []string{tt.topicOfAlarm}}}}}}
		for _, c := range sdk.Colors {
			e.Reports = append(e.Reports, sdk.Report{
				Identity: sdk.Identity{Service: "order", Color: c, Version: "v1"}, Caps: []string{inventory.GroupStateSection},
				Sections: map[string][]json.RawMessage{
					inventory.Section:           {json.RawMessage(`{"groups": {"stock": {"topics": {"t": {}}}}}`)},
					inventory.SubscriberSection: {fmt.Appendf(nil, `{"group": "stock", "copies": %t}`, tt.copiesSettings)},
				},
			})
		}
		f := mustLook(t, "{apiVersion: bluegreen/v1, channel: shop, release: r, deploy: {command: x, versions: {"+tt.lines+"}", e)
		got, isRisk := fmt.Sprint(f.Work, f.Risks), tt.want != "" && tt.want != migrates
		if !strings.Contains(got, tt.want) || strings.Contains(got, migrates) != (tt.want == migrates) || strings.Contains(got, "is not migrated") != isRisk {
			t.Errorf("%s: got %s, want %q", name, got, tt.want)
		}
	}
}

func TestMissingTopicIsARiskAndADifference(t *testing.T) {
	p, err := plan.Parse(`{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}}`)
	if err != nil {
		t.Fatal(err)
	}
	e := newEstate(newIdleChannel(p, []string{"order"}))
	for _, c := range sdk.Colors {
		section := fmt.Appendf(nil, `{"groups": {"audit": {"topics": {"both": {"missing": true}, "one": {"missing": %t}}}}}`, c == sdk.Blue)
		e.Reports = append(e.Reports, sdk.Report{Identity: sdk.Identity{Service: "order", Color: c}, Sections: map[string][]json.RawMessage{inventory.Section: {section}}})
	}
	f, err := lookAt(p, e)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(f.Risks); strings.Count(got, "which does not exist") != 2 {
		t.Errorf("got %s, want each topic once", got)
	}
	if got, want := difference.Join(difference.Compare(e.Channel(), e.Reports, nil).List(sdk.Blue), "; "), "order: missing topic one in group audit"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMissingGroupOfTheChannelIsARisk(t *testing.T) {
	p, err := plan.Parse(`{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}}`)
	if err != nil {
		t.Fatal(err)
	}
	e := newEstate(newIdleChannel(p, []string{"order"}))
	section := json.RawMessage(`{"group": "audit", "missing": [{"group": "audit__blue", "broker": "b", "reason": "no right"}]}`)
	for _, id := range []sdk.Identity{{Service: "order", Color: sdk.Blue}, {Service: "order", Lane: "test"}, {Service: "mail"}} {
		e.Reports = append(e.Reports, sdk.Report{Identity: id, Sections: map[string][]json.RawMessage{inventory.GroupStateSection: {section}}})
	}
	f, err := lookAt(p, e)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(f.Risks); strings.Count(got, "broker b lacks") != 1 {
		t.Errorf("got %s, want the broker once", got)
	}
}

func TestGroupOfAnotherChannel(t *testing.T) {
	const (
		moves = "step 1 moves the group from channel team to channel shop"
		stays = "group stock of pay follows channel team"
		own   = "the messages of its requests"
	)
	for lines, want := range map[string][]string{
		"order: v2, pay: v2}}":                             {moves, own},
		"order: v2, pay: v2}}, messages: {migrate: false}": {stays},
		"pay: v2}}":   nil,
		"order: v2}}": nil,
	} {
		e := newEstate(newIdleChannel(&plan.Plan{Channel: "shop"}, []string{"order", "pay"}))
		e.GroupChannels = preflight.GroupChannels{"stock": "team"}
		sent, err := json.Marshal(census.Census{Facts: map[census.Fact][]string{census.SentTopics: {"t"}}})
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range sdk.Colors {
			e.Reports = append(e.Reports, sdk.Report{
				Identity: sdk.Identity{Service: "order", Color: c, Version: "v1"}, Sections: map[string][]json.RawMessage{census.Section: {sent}},
			}, sdk.Report{
				Identity: sdk.Identity{Service: "pay", Color: c, Version: "v1"},
				Sections: map[string][]json.RawMessage{inventory.Section: {json.RawMessage(`{"groups": {"stock": {"topics": {"t": {"colors": true}}}}}`)}},
			})
		}
		f := mustLook(t, "{apiVersion: bluegreen/v1, channel: shop, release: r, deploy: {command: x, versions: {"+lines+"}", e)
		for _, text := range []string{moves, stays, own} {
			if got := fmt.Sprint(f.Work, f.Risks); strings.Contains(got, text) != slices.Contains(want, text) {
				t.Errorf("%s: got %s, want %q in it: %t", lines, got, text, slices.Contains(want, text))
			}
		}
	}
}
