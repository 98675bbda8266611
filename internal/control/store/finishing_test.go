package store

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// finishingJob has a run that an abort lets finish.
type finishingJob struct{ hasEnded atomic.Bool }

func (*finishingJob) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (j *finishingJob) Work(ch *sdk.Channel) []sdk.Work {
	w := sdk.Work{Name: "settle", Drained: ch.Stage.Blue < sdk.Full, Starts: 1, Revision: ch.Revision}
	if !j.hasEnded.Load() {
		w.Running, w.Pending, w.State = 1, 1, wiretext.JobFinishing
	}
	return []sdk.Work{w}
}

func TestOnlyARestartWaitsForAFinishingRun(t *testing.T) {
	const runTime = time.Hour
	for name, c := range map[string]struct {
		next  func(*testCluster) error
		waits bool
	}{
		"a restart of its service": {func(w *testCluster) error { return w.store.WaitJobRuns(w.ctx, "checkout", sdk.Blue, []string{"order"}) }, true},
		"a restart of another one": {func(w *testCluster) error {
			return w.store.WaitJobRuns(w.ctx, "checkout", sdk.Blue, []string{"payment"})
		}, false},
		"close": {func(w *testCluster) error { _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); return err }, true},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				job, requests, client, began := &finishingJob{}, w.requestCounter(blueOrder), w.Clients[blueOrder], time.Now()
				client.AddPart(sdk.KindJob, job)
				requests.Begin(sdk.Blue)
				defer time.AfterFunc(runTime, func() {
					job.hasEnded.Store(true)
					requests.End(sdk.Blue)
					client.Recheck()
				}).Stop()
				cert, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
				if took := time.Since(began); err != nil || took > 10*time.Second || len(cert.Abandoned) > 0 || !strings.Contains(fmt.Sprint(cert.Finishing), "job settle") {
					t.Fatalf("got %+v and the error %v after %s, want a quick certificate that names the run\n%s", cert, err, took, w.eventLog())
				}
				if err := c.next(w); err != nil || (time.Since(began) >= runTime) != c.waits {
					t.Errorf("got the error %v after %s; want a wait for the run: %t", err, time.Since(began), c.waits)
				}
			})
		})
	}
}
