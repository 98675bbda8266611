package release

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestOnlyTheLastRunnerTellsTheChat(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat := newFakeChat(t)
		w.runUntilStep(shopPlan+strings.Replace(chatLine, "finished", "needs-person", 1), "share blue=1 green=99", record.Holding)
		w.writeHeartbeat()
		const traffic = "blue has 1% on the new code, green has 99% on the old code"
		for messages, want := range []string{"another process continues", "nothing watches the traffic now\nnext: bluegreen run checkout"} {
			if got := w.newRunner().AnnounceInterruption(t.Context(), "checkout"); !strings.Contains(got, traffic+"\n"+want) {
				t.Errorf("got %q, want the traffic and %q", got, want)
			}
			chat.wantCounts(t, map[string]int{traffic: messages, "bluegreen run checkout": messages})
			<-time.After(time.Minute)
		}
	})
}

func TestUnattendedReleaseIsReplacedInEveryPhase(t *testing.T) {
	tier.Slow(t)
	for _, step := range []string{"activate", "close blue", "open blue", "promote blue", "close green", "open green"} {
		t.Run(step, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.runUntilStep(quickPlan, step, record.Running)
				<-time.After(time.Minute)
				if _, err := w.newRunner().Replace(t.Context(), withReleaseName(quickPlan, "r2"), ""); err != nil {
					t.Fatal(err)
				}
				if rec := w.runExpectingStatus(record.Completed); rec.Release() != "r2" {
					t.Errorf("got %s, want r2", rec.Release())
				}
			})
		})
	}
}

func TestRunnerEndsWithItsOwnRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan+"verify: {manual: true}\n", record.Waiting)
		result := make(chan *record.Record)
		go func() { rec, _ := w.newRunner(WithPoll(10*time.Minute)).Run(t.Context(), "checkout"); result <- rec }()
		<-time.After(time.Second)
		w.submitAndRun(record.Continue, record.Completed)
		w.beginAndRun(withReleaseName(quickPlan, "r2"), record.Completed)
		if rec := <-result; rec.Release() != "r1" || rec.State.Status != record.Completed {
			t.Errorf("got %s, %s; want r1, completed", rec.Release(), rec.State.Status)
		}
	})
}
