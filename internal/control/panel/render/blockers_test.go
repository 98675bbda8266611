package render

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// beginRelease returns the record of a new release with the ramp and the gates.
func beginRelease(t *testing.T, rampAndGates string) *record.Record {
	t.Helper()
	s := store.New(store.NewMemory())
	if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	rec, err := release.NewRunner(s).Begin(t.Context(), "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\n"+rampAndGates)
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

// withState returns a copy of the record with another state.
func withState(rec *record.Record, s record.State) *record.Record {
	changed := *rec
	changed.State = s
	return &changed
}

func TestBlockersOfEachStateHaveTexts(t *testing.T) { synctest.Test(t, testBlockersOfEachState) }

func testBlockersOfEachState(t *testing.T) {
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	rec := beginRelease(t, "ramp: {steps: [10], hold: 1h}\ngates: [{name: errors, command: 'true'}]")
	at := func(status record.Status, phase plan.Phase, kind plan.Kind) func(*state.Channel) {
		return func(c *state.Channel) {
			for i, step := range rec.Machine().Steps(rec.State) {
				if step.Phase == phase && step.Kind == kind {
					c.Release = withState(rec, record.State{Status: status, At: i})
					return
				}
			}
			t.Fatalf("there is no step %s %s", phase, kind)
		}
	}
	blockedBy := func(kinds ...fleet.BlockerKind) func(*state.Channel) {
		return func(c *state.Channel) {
			c.Board = &status.Board{Status: &store.Status{}}
			for _, k := range kinds {
				c.Board.Holds = append(c.Board.Holds, fleet.Blocker{Kind: k, Service: "order", Boot: "b7"})
			}
		}
	}
	tests := []struct {
		name   string
		change func(*state.Channel)
		want   string
	}{
		{"all is well", func(*state.Channel) {}, ""},
		{"a step runs", at(record.Running, plan.Draining, plan.Close), ""},
		{"an operator deploys", at(record.Waiting, plan.Deploying, plan.Person), "next:promote"},
		{"an operator accepts", at(record.Waiting, plan.Verifying, plan.Person), "next:promote"},
		{"an operator continues", at(record.Waiting, plan.Ramping, plan.Share), "next:promote"},
		{"paused", at(record.Paused, plan.Ramping, plan.Share), "next:resume"},
		{"failed, and nobody runs it", func(c *state.Channel) { at(record.Failed, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, "next:retry runner"},
		{"aborted, and nobody runs it", func(c *state.Channel) { at(record.Aborted, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, "next:rollback"},
		{"over", func(c *state.Channel) { at(record.Completed, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, ""},
		{"a gate fails", func(c *state.Channel) {
			at(record.Holding, plan.Ramping, plan.Share)(c)
			c.GateAnswers = map[string]verdict.Answer{"errors": {Verdict: verdict.Fails, Text: message.Text("9 %")}}
		}, "gate"},
		{"the default gate split has no data, which delays nothing", func(c *state.Channel) {
			p := beginRelease(t, "ramp: {steps: [5, 25, 50], hold: auto}")
			p.State = record.State{Status: record.Holding, At: slices.IndexFunc(p.Machine().Steps(p.State), func(s plan.Step) bool { return s.MaxHold > 0 })}
			if c.Release, c.GateAnswers = p, state.EvaluateGates(p, c.Doc, nil); c.GateAnswers[plan.SplitName].Verdict != verdict.NoData {
				t.Fatalf("answers %v, want no data of split", c.GateAnswers)
			}
		}, ""},
		{"taken to zero", func(c *state.Channel) { c.Doc.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"} }, "zero"},
		{"processes", blockedBy(fleet.KindMissing, fleet.KindBehind, fleet.KindBehind), "missing behind"},
		{"no process at the begin", func(c *state.Channel) {
			blockedBy(fleet.KindShort)(c)
			c.Doc.State = sdk.Idle
			c.Release = withState(rec, record.State{Status: record.Running})
			c.Release.Since = time.Now().Add(-time.Minute)
		}, "short"},
		{"idle", func(c *state.Channel) { blockedBy(fleet.KindShort)(c); c.Doc.State = sdk.Idle }, ""},
		{"processes, just after a publish", func(c *state.Channel) { blockedBy(fleet.KindBehind)(c); c.Doc.Publish.At = time.Now() }, ""},
	}
	for _, tt := range tests {
		c := &state.Channel{Doc: &sdk.Channel{Name: "checkout", State: sdk.Active, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full)}}
		tt.change(c)
		var got []string
		if next := views["en"].newSummary(PageKey{}, c, nil).Next.Command; next != "" {
			got = append(got, "next:"+next)
		}
		for _, b := range findBlockers(c, time.Now()) {
			got = append(got, b.Kind)
			for _, lang := range i18n.Languages {
				text := string(views[lang].Render("blockers", []blocker{b}))
				if strings.Contains(text, "cure.") || strings.Contains(text, "blocked.") || strings.Contains(text, "who.") || strings.Contains(text, "%!") {
					t.Errorf("%s in %s: %s", tt.name, lang, text)
				}
			}
		}
		if text := strings.Join(got, " "); text != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, text, tt.want)
		}
	}
}

// Many processes with the same problem become one blocker, with the command for the first process.
func TestProcessesWithSameProblemFormOneBlocker(t *testing.T) {
	blockedBy := make([]fleet.Blocker, 9)
	for i := range blockedBy {
		blockedBy[i] = fleet.Blocker{Kind: fleet.KindMissing, Service: "order", Boot: "b7"}
	}
	all := processBlockers("checkout", blockedBy)
	if len(all) != 1 || all[0].Count != 9 || len(all[0].Processes) != maxListedProcesses || all[0].OmittedCount != 9-maxListedProcesses || !strings.Contains(all[0].Command, "agent dead checkout b7") {
		t.Errorf("got %+v", all)
	}
}
