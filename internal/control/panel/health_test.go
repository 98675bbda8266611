package panel

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	counted "github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reportFailures adds a release to the reports in which every fifth call of payment fails on blue. It
// began two minutes ago and lasts one more.
func (e *testPanel) reportFailures() {
	e.t.Helper()
	f := fleetsim.New(1, time.Now().Add(-2*time.Minute), 1, "order", "payment")
	f.SetBlueShare(50)
	for range 180 {
		f.SimulateSecond(40, func(c sdk.Color, seed uint32) {
			hasFailed := c == sdk.Blue && seed%5 == 0
			f.RandomProcess("payment", c).Count(counted.Call, "<Charge>", c, seed, hasFailed, 50*time.Millisecond)
			f.RandomProcess("order", c).Count(counted.Attempt, "payment", c, seed, hasFailed, 0)
			f.RandomProcess("order", c).Count(counted.Call, "Place", c, seed, false, 60*time.Millisecond)
		})
	}
	reports, err := e.memory.Agents(e.t.Context())
	if err != nil {
		e.t.Fatal(err)
	}
	for _, simulated := range f.Reports() {
		for _, r := range reports {
			if r.Identity.Service == simulated.Identity.Service && r.Identity.Color == simulated.Identity.Color {
				r.Seq, r.Channels = r.Seq+1, slices.Clone(r.Channels) // the poller reads the stored ones
				r.Channels[0].Outcomes = simulated.Channels[0].Outcomes
				e.memory.PutAgent(r)
			}
		}
	}
}

// TestPagesShowHealthVerdictFirst: the status card, the list and the confirmation have the verdict before all else.
func TestPagesShowHealthVerdictFirst(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		e.awaitPoll() // a load sample before all reports are stored would delay the next one by loadSampleInterval
		rec := e.beginRelease(nil)
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		accept := slices.IndexFunc(rec.Machine().Steps(rec.State), func(s plan.Step) bool { return s.Phase == plan.Verifying && s.Kind == plan.Person })
		e.changeReleaseState(rec, func(s *record.State) { s.Status, s.At = record.Waiting, accept })
		e.reportFailures()
		eventually.True(t, "the panel has all reports", func() bool {
			samples := e.panel.poller.AwaitSnapshot(t.Context(), state.StartedAfterTime(time.Now())).Channels[0].Loads
			return len(samples) > 0 && !slices.ContainsFunc(samples[len(samples)-1].Rows, func(l sdk.PerColor[state.Load]) bool {
				return state.ZeroIfNaN(min(l.Blue.RequestRate, l.Green.RequestRate)) < 10
			})
		})
		const verdict, warning = "Verdict:</strong> worse: payment &lt;Charge&gt;: ", "This is the last chance to abort."
		for path, next := range map[string]string{"/": `class="bar"`, "/channels/checkout": `id="now-line"`, "/channels/checkout/say/promote": `id="effect"`} {
			page := e.browser().get(path)
			if at := strings.Index(page, verdict); at < 0 || at > strings.Index(page, next) || strings.Contains(page, warning) == (path == "/") {
				t.Errorf("%s: want the verdict before %s, and the warning except in the list\n%s", path, next, page)
			}
		}
		page := e.browser().get("/channels/checkout")
		wantContains(t, page, `data-testid="chart-share"`, `data-testid="chart-p99"`, `class="green" d="M`, "Not reported, or too few requests: logged errors per request.")
		wantContains(t, page, "<title>order → payment</title>", `class="node in fails"`)
		if a, b := strings.Index(page, `services/payment">payment`), strings.Index(page, `services/order">order`); a < 0 || a > b {
			t.Errorf("payment stands at %d, order at %d: want the worse one first", a, b)
		}
		if page := e.browser().get("/channels/checkout/services/order"); !strings.Contains(page, `compare-said">healthy<`) || strings.Contains(page, "compare-services") {
			t.Errorf("order's page does not compare order\n%s", page)
		}
	})
}
