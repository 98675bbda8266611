package sdk

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// scheduler is a worker that returns the work set by the test.
type scheduler struct {
	mu   sync.Mutex
	work []Work
}

func (s *scheduler) Behind(*Channel) []Blocker { return nil }

func (s *scheduler) Work(*Channel) []Work {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Work(nil), s.work...)
}

func (s *scheduler) set(c *Client, work ...Work) {
	s.mu.Lock()
	s.work = work
	s.mu.Unlock()
	c.Recheck()
	synctest.Wait()
}

// A report contains the work of a process for the active channel of its own service. If the
// colour is closing, a report is sent when the work becomes quiet or starts again. Otherwise a
// change of the work causes no report.
func TestWorkIsReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		own := w.client.Identity().Color
		if own == Neutral {
			t.Fatal("the test needs a process with a colour")
		}
		s := &scheduler{}
		w.client.AddPart(KindJob, s)
		time.Sleep(time.Second)
		synctest.Wait()
		if _, shop := r.last(t); len(shop.Work) != 1 || !shop.Work[0].Quiet() || shop.Work[0].Kind != KindJob {
			t.Errorf("without jobs: %+v, want one entry that is quiet", shop.Work)
		}
		before := r.reportCount()
		s.set(w.client, Work{Name: "nightly", Running: 1, Starts: 1, Revision: 5})
		s.set(w.client, Work{Name: "nightly", Running: 2, Starts: 2, Revision: 5})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 0) // the colour has a share: control does not wait for this

		w.put(channel(withRevision(6), func(c *Channel) { c.Share = Both(1).With(own, 0) }))
		time.Sleep(time.Second)
		synctest.Wait()
		if _, shop := r.last(t); len(shop.Work) != 1 || shop.Work[0] != (Work{Kind: KindJob, Name: "nightly", Running: 2, Starts: 2, Revision: 5}) {
			t.Errorf("closing: %+v", shop.Work)
		}
		before = r.reportCount()
		s.set(w.client, Work{Name: "nightly", Drained: true, Running: 1, Starts: 2, Revision: 6})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 0) // it still runs
		s.set(w.client, Work{Name: "nightly", Drained: true, Starts: 2, Revision: 6})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 1) // it has ended
		s.set(w.client, Work{Name: "nightly", Drained: true, Starts: 3, Revision: 6})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 2) // an unexpected start
		for range 5 {
			s.set(w.client, Work{Name: "nightly", Drained: true, Running: 1, Starts: 4, Revision: 6})
			s.set(w.client, Work{Name: "nightly", Drained: true, Starts: 4, Revision: 6})
		}
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 2) // the limit of two reports per revision is reached
	})
}
