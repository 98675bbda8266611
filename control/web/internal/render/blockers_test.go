package render

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/control/web/internal/i18n"
	"github.com/bluegreen-go/bluegreen/control/web/internal/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// beginRelease returns the record of a new release with the ramp and the gates.
func beginRelease(t *testing.T, rampAndGates string) *run.Record {
	t.Helper()
	s := store.New(store.NewMemory())
	if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
		t.Fatal(err)
	}
	rec, err := run.NewRunner(s).Begin(t.Context(), "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\n"+rampAndGates)
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

// withState returns a copy of the record with another state.
func withState(rec *run.Record, s run.State) *run.Record {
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
	at := func(status run.Status, phase plan.Phase, kind plan.Kind) func(*state.Channel) {
		return func(c *state.Channel) {
			for i, step := range rec.Machine().Steps(rec.State) {
				if step.Phase == phase && step.Kind == kind {
					c.Release = withState(rec, run.State{Status: status, At: i})
					return
				}
			}
			t.Fatalf("there is no step %s %s", phase, kind)
		}
	}
	blockedBy := func(kinds ...store.BlockerKind) func(*state.Channel) {
		return func(c *state.Channel) {
			c.Board = &view.Board{Status: &store.Status{}}
			for _, k := range kinds {
				c.Board.Holds = append(c.Board.Holds, store.Blocker{Kind: k, Service: "order", Boot: "b7"})
			}
		}
	}
	tests := []struct {
		name   string
		change func(*state.Channel)
		want   string
	}{
		{"all is well", func(*state.Channel) {}, ""},
		{"a step runs", at(run.Running, plan.Draining, plan.Close), ""},
		{"an operator deploys", at(run.Waiting, plan.Deploying, plan.Person), "next:promote"},
		{"an operator accepts", at(run.Waiting, plan.Verifying, plan.Person), "next:promote"},
		{"an operator continues", at(run.Waiting, plan.Ramping, plan.Share), "next:promote"},
		{"paused", at(run.Paused, plan.Ramping, plan.Share), "next:resume"},
		{"failed, and nobody runs it", func(c *state.Channel) { at(run.Failed, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, "next:retry runner"},
		{"aborted, and nobody runs it", func(c *state.Channel) { at(run.Aborted, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, "next:rollback"},
		{"over", func(c *state.Channel) { at(run.Completed, plan.Ramping, plan.Share)(c); c.HasNoRunner = true }, ""},
		{"a gate fails", func(c *state.Channel) {
			at(run.Holding, plan.Ramping, plan.Share)(c)
			c.GateAnswers = map[string]gate.Answer{"errors": {Verdict: gate.Fails, Text: "9 %"}}
		}, "gate"},
		{"the default gate split has no data, which delays nothing", func(c *state.Channel) {
			p := beginRelease(t, "ramp: {steps: [5, 25, 50], hold: auto}")
			p.State = run.State{Status: run.Holding, At: slices.IndexFunc(p.Machine().Steps(p.State), func(s plan.Step) bool { return s.MaxHold > 0 })}
			if c.Release, c.GateAnswers = p, state.EvaluateGates(p, c.Doc, nil); c.GateAnswers[plan.SplitName].Verdict != gate.NoData {
				t.Fatalf("answers %v, want no data of split", c.GateAnswers)
			}
		}, ""},
		{"taken to zero", func(c *state.Channel) { c.Doc.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"} }, "zero"},
		{"processes", blockedBy(store.Missing, store.Behind, store.Behind), "missing behind"},
		{"no process at the begin", func(c *state.Channel) {
			blockedBy(store.Short)(c)
			c.Doc.State = sdk.Idle
			c.Release = withState(rec, run.State{Status: run.Running})
			c.Release.Since = time.Now().Add(-time.Minute)
		}, "short"},
		{"idle", func(c *state.Channel) { blockedBy(store.Short)(c); c.Doc.State = sdk.Idle }, ""},
		{"processes, just after a publish", func(c *state.Channel) { blockedBy(store.Behind)(c); c.Doc.Publish.At = time.Now() }, ""},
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
	blockedBy := make([]store.Blocker, 9)
	for i := range blockedBy {
		blockedBy[i] = store.Blocker{Kind: store.Missing, Service: "order", Boot: "b7"}
	}
	all := processBlockers("checkout", blockedBy)
	if len(all) != 1 || all[0].Count != 9 || len(all[0].Processes) != maxListedProcesses || all[0].OmittedCount != 9-maxListedProcesses || !strings.Contains(all[0].Command, "agent dead checkout b7") {
		t.Errorf("got %+v", all)
	}
}
