package record

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const planHead = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n"

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestDeadLettersOutliveTheirProcesses(t *testing.T) {
	report := func(version, release string, n int) sdk.Report {
		section := fmt.Appendf(nil, `{"group":"stock","release":%q,"deadLetters":%d}`, release, n)
		return sdk.Report{Identity: sdk.Identity{Service: "order", Version: version}, Sections: map[string][]json.RawMessage{inventory.GroupStateSection: {section}}}
	}
	rec := &Record{Channel: "shop", plan: &plan.Plan{}}
	for _, reports := range [][]sdk.Report{{report("v1", "r", 2)}, {report("v1", "r", 3), report("v1", "r", 4), report("v1", "earlier", 50)}, {report("v2", "r", 1)}} {
		rec.Facts.DeadLetters = MergeDeadLetters(rec.Facts.DeadLetters, &sdk.Channel{Services: []string{"order"}}, "r", reports)
	}
	if got, want := rec.DeadLetterText(), "at least 8 in group stock; "; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want it to begin with %q", got, want)
	}
}

func TestLastChanceToAbort(t *testing.T) {
	for text, want := range map[string]string{
		"ramp: {steps: [5, 50], manual: true}\nverify: {manual: true}": "accept blue, close green",
		"ramp: {steps: [5, 50], manual: true}":                         "share blue=1 green=1, share blue=1 green=0, promote blue, accept blue, close green",
		"ramp: {steps: [5, 50], hold: 0s}":                             "share blue=1 green=0, promote blue, accept blue, close green",
	} {
		p, err := plan.Parse(planHead + "deploy: {command: none}\n" + text)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for i, step := range p.Steps() {
			if rec := (&Record{State: State{Status: Running, At: i}, plan: p, machine: New(p)}); rec.IsLastChanceToAbort() {
				got = append(got, step.String())
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %s", text, got, want)
		}
	}
}

// Without versions, callers could not avoid a restarted process.
func TestAbortNeedsVersionsToIdentifyRestartedProcesses(t *testing.T) {
	p, _ := plan.Parse(planHead + "deploy: {manual: true}")
	rec := &Record{Channel: "checkout", State: State{Status: Waiting, At: slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.Phase == plan.Redeploying })}}
	rec.setPlan(p)
	st := &store.Status{
		Channel:      &sdk.Channel{State: sdk.Active, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Out}},
		Processes:    []store.Process{{Service: "order", Color: sdk.Green, Boot: "old"}, {Service: "order", Color: sdk.Green, Boot: "new", Host: "h", PID: 7}},
		Certificates: []*store.Certificate{{Color: sdk.Green, Roster: []store.Evidence{{Boot: "old"}}, Processes: map[string]int{"order": 2}}},
	}
	const want = "order/green h:7 may have the new code"
	if err := rec.CheckAbort(st); !errors.Is(err, ErrIllegal) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %v with %q", err, ErrIllegal, want)
	}
}

func TestIsStillInSameStep(t *testing.T) {
	for text, want := range map[string]bool{
		"":                       true,
		"pause resume":           true,
		"fail retry override":    true,
		"done":                   false,
		"pause resume done fail": false,
		"abort done retry":       false,
		"begin":                  false,
	} {
		rec := &Record{Log: []Change{{Revision: 7, Input: Done}}}
		for i, in := range strings.Fields(text) {
			rec.Log = append(rec.Log, Change{Revision: int64(8 + i), Input: Input(in)})
		}
		if got := rec.IsStillInSameStep(7); got != want {
			t.Errorf("after %q: %v, want %v", text, got, want)
		}
	}
}
