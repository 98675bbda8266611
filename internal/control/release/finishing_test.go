package release

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// finishingJob has a run that an abort lets finish.
type finishingJob struct{ hasEnded atomic.Bool }

func (*finishingJob) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (j *finishingJob) Work(ch *sdk.Channel) []sdk.Work {
	w := sdk.Work{Name: "settle", Drained: true, Revision: ch.Revision}
	if !j.hasEnded.Load() {
		w.Running, w.State = 1, wiretext.JobFinishing
	}
	return []sdk.Work{w}
}

// The plan names no versions, so its rollback restarts all services.
func TestRestartWaitsForARunThatTheAbortLetsFinish(t *testing.T) {
	const runTime = 40 * time.Minute
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(shopPlan, "share blue=1 green=99", record.Holding)
		job, client, began := &finishingJob{}, w.clients["payment/blue"], time.Now()
		client.AddPart(sdk.KindJob, job)
		defer time.AfterFunc(runTime, func() {
			if got := w.formatDeployLog(); got != "blue v2" {
				t.Errorf("got the deployments %q during the run, want only the first", got)
			}
			job.hasEnded.Store(true)
			client.Recheck()
		}).Stop()
		if w.submitAndRun(record.Abort, record.Aborted); time.Since(began) > time.Minute {
			t.Errorf("the abort takes %v", time.Since(began))
		}
		if w.submitAndRun(record.Rollback, record.GivenUp); time.Since(began) < runTime {
			t.Errorf("the rollback has ended after %v, before the run", time.Since(began))
		}
	})
}
