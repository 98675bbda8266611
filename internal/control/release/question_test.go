package release

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	answerLimit      = "waits: {answer: 1m}\n"
	unmetRequirement = "gates: [{name: health, health: {require: [order settle]}}]\n"
)

func TestUnansweredQuestionFailsTheStep(t *testing.T) {
	chat := newFakeChat(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startTrafficByProcess(func(id sdk.Identity, r *rand.Rand) bool {
			return len(w.deployLog) == 2 && id.Color == sdk.Green && r.IntN(2) == 0
		})
		text := watchedPlan + answerLimit + "notify: [{url: 'http://127.0.0.1:1/chat', events: [step-failed]}]\n"
		asking, _ := runUntilStatus(t, w, text, record.Waiting)
		published := w.formatPublishedStates()
		time.Sleep(30 * time.Second) // the next runner continues the same wait
		rec, _ := runUntilStatus(t, w, text, record.Failed)
		if waited := rec.Since.Sub(asking.Since); waited < time.Minute || waited > 70*time.Second {
			t.Errorf("got a failure after %v, want it after a minute", waited)
		}
		if got := w.formatPublishedStates(); got != published || rec.State.IsAsking || rec.IsFaulty() {
			t.Errorf("got %+v with the rules %s, want no question, no blame and the rules %s", rec.State, got, published)
		}
		wantText(t, rec.State.Why, `within 1m0s \(waits.answer\); blue had 100% .* new code, and green had 0% .*check the processes of green`)
		wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen retry .* the processes of green`)
		chat.wantCounts(t, map[string]int{`"why":"no operator has answered`: 1})
		w.submitAndRun(record.Retry, record.Completed)
	})
}

func TestRetryRepeatsAnUnansweredQuestion(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(string, *rand.Rand) bool { return false })
		text := healthPlan + "ramp: {steps: [50], hold: 10s}\n" + answerLimit + unmetRequirement
		rec, _ := runUntilStatus(t, w, text, record.Failed)
		wantText(t, rec.State.Why, `^no operator has answered .* green had 0% of the requests with the old code; .*settle`)
		wantText(t, timeline.Of(rec, timeline.Input{}).Next.Text("checkout"), `^bluegreen rollback .* use retry`)
		wantText(t, w.submitAndRun(record.Retry, record.Waiting).State.Why, `needs a decision: .*settle`)
		w.submitAndRun(record.Continue, record.Completed)
	})
}

func TestControllerLimitsTheWaitForAnAnswer(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShopTraffic(func(string, *rand.Rand) bool { return false })
		rec, _ := runUntilStatus(t, w, controllerPlan+answerLimit+unmetRequirement, record.Failed, WithController(&fakeController{testCluster: w}))
		wantText(t, rec.State.Why, `^no operator has answered `)
	})
}

func TestManualStepOutlastsTheLimitForAnswers(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		go func() {
			time.Sleep(10 * time.Minute)
			if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Continue, ""); err != nil {
				t.Error(err)
			}
		}()
		rec, _ := runUntilStatus(t, w, quickPlan+answerLimit+"verify: {manual: true}\n", record.Failed)
		if took := rec.Since.Sub(rec.Began); rec.State.Status != record.Completed || took < 10*time.Minute {
			t.Errorf("got %+v after %v, want a release that completes after the acceptance", rec.State, took)
		}
	})
}
