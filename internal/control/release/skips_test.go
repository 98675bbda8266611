package release

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
)

// skipsOf returns the lines of the history that name skipped steps.
func skipsOf(rec *record.Record) string {
	var lines []string
	for _, e := range timeline.Of(rec, timeline.Input{}).Events {
		if text := e.Text.String(); strings.HasPrefix(text, "skips ") {
			lines = append(lines, text)
		}
	}
	return strings.Join(lines, "\n")
}

func TestStandingFailuresSkipNothing(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(version string, r *rand.Rand) bool { return version == "v1" && r.IntN(5) == 0 })
		rec := w.beginAndRun(watchedPlan, record.Completed)
		wantText(t, shiftsOf(rec), `^green 60%, green 70%, green 80%, green 90%, green 100%`)
		wantText(t, skipsOf(rec), `^$`)
	})
}

func TestHistoryNamesSkippedSteps(t *testing.T) {
	for text, want := range map[string]string{
		quickPlan:   `^skips the baseline, the load test .* a hold of at least 15s$`,
		watchedPlan: `^skips the baseline, the load test .* one request a second$`,
	} {
		withCluster(t, func(t *testing.T, w *testCluster) { wantText(t, skipsOf(w.beginAndRun(text, record.Completed)), want) })
	}
}

func TestFixNamesSkippedSteps(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
		w.submitAndRun(record.Abort, record.Aborted)
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(watchedPlan, "r2"), ""); err != nil {
			t.Fatal(err)
		}
		wantText(t, skipsOf(w.runExpectingStatus(record.Completed)), `^skips the baseline and the load test: it continues from the unfinished release r1`)

		w.breakProcess("payment/blue", codeCrashes)
		w.breakProcess("payment/green", codeCrashes)
		rec := w.beginAndRun(withReleaseName(quickPlan, "r3")+"ramp: {steps: [1], hold: 0s}\n", record.Completed)
		wantText(t, skipsOf(rec), `load test: it deploys payment, which is down; if both .* with the fix: order; .*\nskips the ramp: .* with the fix: order$`)
	})
}
