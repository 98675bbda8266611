package release

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// slowBackend counts the reads of the reports. While isSlow is set, they last until their context ends.
type slowBackend struct {
	*fakeBackend
	reads  atomic.Int64
	isSlow atomic.Bool
}

func (b *slowBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	if b.reads.Add(1); b.isSlow.Load() {
		<-ctx.Done()
	}
	return b.fakeBackend.Agents(ctx)
}

func TestLoopReadsReportsOnceATickAndSeesInputsMeanwhile(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beginAndRun(manualRampPlan, record.Waiting)
		b := &slowBackend{fakeBackend: w.backend}
		var isPaused atomic.Bool
		r := NewRunner(store.New(b), WithObserver(func(c record.Change) { isPaused.Store(c.Status == record.Paused) }))
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { _, _ = r.Run(ctx, "checkout") })
		time.Sleep(10*plan.DefaultHealthEvery - time.Second)
		if got := b.reads.Load(); got != 10 {
			t.Errorf("got %d reads of the reports in 10 ticks", got)
		}
		b.isSlow.Store(true)
		time.Sleep(plan.DefaultHealthEvery)
		_, err := w.newRunner().Submit(t.Context(), "checkout", record.Pause, "")
		if time.Sleep(time.Second); err != nil || !isPaused.Load() {
			t.Errorf("got %v, and the runner has not read the pause after 1 s", err)
		}
	})
}
