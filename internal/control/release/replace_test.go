package release

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestHotfixContinuesWithTheDrainedColor(t *testing.T) {
	tier.Slow(t)
	pause := func(w *testCluster) {
		if _, err := w.newRunner().Submit(w.t.Context(), "checkout", record.Pause, ""); err != nil {
			w.t.Fatal(err)
		}
	}
	for name, tt := range map[string]struct {
		stop  func(w *testCluster)
		first sdk.Color
	}{
		"aborted": {func(w *testCluster) {
			w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
			_, _ = w.newRunner().Abort(w.t.Context(), "checkout", "payments fail")
		}, sdk.Blue},
		"paused in the ramp":       {func(w *testCluster) { w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding); pause(w) }, sdk.Blue},
		"paused after acceptance":  {func(w *testCluster) { w.runUntilRedeployment(); pause(w) }, sdk.Green},
		"paused while it balances": {func(w *testCluster) { w.runUntilStep(shopPlan, "share blue=3 green=1", record.Holding); pause(w) }, sdk.Green},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				tt.stop(w)
				ended := make(chan error, 1)
				go func() { _, err := w.newRunner().Run(t.Context(), "checkout"); ended <- err }()
				<-time.After(time.Minute)
				if _, err := w.newRunner().Replace(t.Context(), withReleaseName(shopPlan, "hotfix"), ""); err != nil {
					t.Fatal(err)
				}
				if err := <-ended; !errors.Is(err, sdk.ErrConflict) {
					t.Errorf("the runner of the replaced release ends with %v", err)
				}
				w.deployLog, w.backend.publishedStates = nil, nil
				rec := w.runExpectingStatus(record.Completed)
				if want := tt.first.String() + " v2, " + tt.first.Other().String() + " v2"; w.formatDeployLog() != want {
					t.Errorf("deployed %s, want %s", w.formatDeployLog(), want)
				}
				if before, _, _ := strings.Cut(w.formatPublishedStates(), "out"); strings.Count(before, "full:full") > 0 {
					t.Errorf("the drained colour came back before its deployment:\n%s", w.formatPublishedStates())
				}
				all, err := w.newRunner().Releases(t.Context(), "checkout")
				if err != nil || len(all) != 2 || all[1].Result != "replaced" || rec.Replaces.Release != "r1" {
					t.Errorf("got %v, %+v", err, all)
				}
			})
		})
	}
}

// The drained colour has the code of the replaced release, so it needs the old code back even if the
// hotfix was never deployed.
func TestGivingUpAHotfixRestoresTheOldCode(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
		w.writeHeartbeat()
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(shopPlan, "hotfix"), ""); !errors.Is(err, record.ErrRuns) || !strings.Contains(err.Error(), "pause or abort it") {
			t.Errorf("replacing a running release: got %v", err)
		}
		_, _ = w.newRunner().Abort(t.Context(), "checkout", "")
		if _, err := w.newRunner().Replace(t.Context(), withReleaseName(shopPlan, "hotfix"), ""); err != nil {
			t.Fatal(err)
		}
		w.submitAndRun(record.Abort, record.Aborted)
		if w.submitAndRun(record.GiveUp, record.GivenUp); w.formatVersions() != allOldVersions {
			t.Errorf("running %s", w.formatVersions())
		}
	})
}

// interruptedBackend calls a function before it reads the reports.
type interruptedBackend struct {
	*fakeBackend
	interrupt func()
}

func (b interruptedBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	b.interrupt()
	return b.fakeBackend.Agents(ctx)
}

func TestReplacementFollowsAnAbortThatEndsMeanwhile(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(quickPlan+"verify: {manual: true}\n", record.Waiting)
		_, _ = w.newRunner().Submit(t.Context(), "checkout", record.Abort, "")
		endAbort := sync.OnceFunc(func() { w.runExpectingStatus(record.Aborted) })
		runner := NewRunner(store.New(interruptedBackend{w.backend, endAbort}))
		if rec, err := runner.Replace(t.Context(), withReleaseName(quickPlan, "fix"), ""); err != nil || rec.Replaces == nil {
			t.Errorf("got %v, want the replacement", err)
		}
	})
}
