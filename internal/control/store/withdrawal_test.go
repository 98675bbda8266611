package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const blueOrder = "order-blue-1"

// crashAgainAndAgain makes a new process of order/blue appear every second. None follows the rules.
func (w *testCluster) crashAgainAndAgain() {
	w.disconnect(blueOrder)
	go func() {
		for i := 0; pause.For(w.ctx, 500*time.Millisecond); i++ {
			boot := fmt.Sprint("crash-", i)
			_ = w.memory.Reporter().Report(w.ctx, report(boot, "order", sdk.Blue, i, sdk.ChannelReport{}))
			pause.For(w.ctx, 500*time.Millisecond)
			w.memory.RemoveAgent(boot)
		}
	}()
}

func TestAbortNeedsNothingFromTheColor(t *testing.T) {
	const quick, late = 10 * time.Second, 40 * time.Second
	for _, tt := range []struct {
		name      string
		fault     func(w *testCluster, gateway string)
		within    time.Duration
		abandoned string
	}{
		{"idle", func(*testCluster, string) {}, quick, ""},
		{"request hangs", func(w *testCluster, _ string) { w.requestCounter(blueOrder).Begin(sdk.Blue) }, late, "busy"},
		{"job hangs", func(w *testCluster, _ string) { w.startEndlessJob() }, late, "job settle: 1 running"},
		{"frozen", func(w *testCluster, _ string) { w.isDisconnected[blueOrder].Store(true) }, late, "behind"},
		{"crashes again and again", func(w *testCluster, _ string) { w.crashAgainAndAgain() }, quick, "missing"},
		{"gone, and its caller looks for it", func(w *testCluster, gateway string) {
			w.disconnect(blueOrder)
			w.Clients[gateway].AddPart("rpc", sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return []sdk.Blocker{wiretext.NoInstance.New("order/blue")} }))
		}, quick, "missing"},
		{"still gets requests", func(w *testCluster, _ string) {
			go func(c *sdk.Counter) {
				for pause.For(w.ctx, time.Second) {
					c.Begin(sdk.Blue)
					c.End(sdk.Blue)
				}
			}(w.requestCounter(blueOrder))
		}, late, "started"},
		{"a caller has a long timeout", func(w *testCluster, gateway string) {
			w.Clients[gateway].AddPart("rpc", timeoutReportSection{20 * time.Second})
		}, quick, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				tt.fault(w, w.startRelease())
				for _, within := range []time.Duration{tt.within, 3 * time.Second} { // a repetition is quick
					began := time.Now()
					cert, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
					if took := time.Since(began); err != nil || !cert.Drained || took > within {
						t.Fatalf("got %v after %s, want a certificate within %s\n%s", err, took, within, w.eventLog())
					}
					if got := fmt.Sprint(cert.Abandoned); !strings.Contains(got, tt.abandoned) || tt.abandoned == "" && got != "[]" {
						t.Errorf("got abandoned work %s, want %q", got, tt.abandoned)
					}
					time.Sleep(time.Minute)
					if cert, err := w.store.Certificate(w.ctx, "checkout", sdk.Blue); err != nil || cert == nil {
						t.Errorf("got %v, %v, want the certificate to stay valid", cert, err)
					}
				}
			})
		})
	}
}

// Neither a second operator, nor an emergency stop, nor the end of the first operation moves the deadline.
func TestAbortsShareOneDeadline(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.requestCounter(blueOrder).Begin(sdk.Blue)
		began, revision := time.Now(), w.doc().Revision
		short, cancel := context.WithTimeout(w.ctx, 10*time.Second)
		defer cancel()
		_, _ = w.store.With(WithFence(7)).Abort(short, "checkout", sdk.Blue, false)
		var all sync.WaitGroup
		for _, s := range []*Store{w.store, w.newController().With(WithAbortLimit(time.Hour))} {
			all.Go(func() {
				if cert, err := s.With(WithFence(7)).Abort(w.ctx, "checkout", sdk.Blue, false); err != nil || cert.Deadline.Sub(began).Round(time.Second) != DefaultAbortLimit {
					t.Errorf("got %+v, %v, want a certificate with the first deadline", cert, err)
				}
			})
		}
		time.Sleep(5 * time.Second)
		if _, err := w.newController().Zero(w.ctx, "checkout", sdk.Blue, "alert"); err != nil {
			t.Error(err)
		}
		all.Wait()
		if took, n := time.Since(began), w.doc().Revision-revision; took > 40*time.Second || n > 16 {
			t.Errorf("got %d revisions in %s, want at most 16 in 40s", n, took)
		}
	})
}

func TestAbortStillNeedsTheCallers(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.isDisconnected[w.startRelease()].Store(true)
		_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
		_ = mustFail[*WaitError](t, err, "gateway", "behind")
		if got := w.doc().Stage.Blue; got != sdk.Out {
			t.Errorf("got stage %s, want out", got)
		}
	})
}

func TestWithdrawalLastsUntilTheColorIsOpened(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		if _, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false); err != nil {
			t.Fatal(err)
		}
		w.requestCounter(blueOrder).Begin(sdk.Blue)
		time.Sleep(time.Minute)
		if _, err := w.store.Certificate(w.ctx, "checkout", sdk.Blue); !errors.Is(err, ErrRevoked) {
			t.Errorf("got %v after new work of an idle process, want %v", err, ErrRevoked)
		}
		before := w.Clients[blueOrder].WorkContext()
		if _, err := w.store.Open(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if after := w.Clients[blueOrder].WorkContext(); before.Err() == nil || after.Err() != nil {
			t.Errorf("got %v before and %v after the open, want only the first context ended", before.Err(), after.Err())
		}
	})
}

// endlessJob is a job with one run that lasts until the test ends it.
type endlessJob struct{ runs atomic.Int64 }

func (*endlessJob) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (j *endlessJob) Work(ch *sdk.Channel) []sdk.Work {
	return []sdk.Work{{Name: "settle", Drained: ch.Stage.Blue < sdk.Full, Running: j.runs.Load(), Starts: 1, Revision: ch.Revision}}
}

func (w *testCluster) startEndlessJob() *endlessJob {
	j := &endlessJob{}
	j.runs.Store(1)
	w.Clients[blueOrder].AddPart(sdk.KindJob, j)
	return j
}

func TestLongJobMakesADrainWait(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		job, began := w.startEndlessJob(), time.Now()
		w.runAfter(10*time.Minute, func() { job.runs.Store(0) })
		cert, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		if took := time.Since(began); err != nil || !cert.Drained || took < 10*time.Minute || !w.hasEvent("warning", "job settle") {
			t.Errorf("got %v after %s, want a warning and a certificate after the run\n%s", err, took, w.eventLog())
		}
		if d := w.doc().Drains.Blue; d.By != "ann@desk" || !d.Deadline.IsZero() {
			t.Errorf("got %+v, want a drain by ann without a deadline", d)
		}
	})
}
