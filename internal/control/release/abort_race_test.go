package release

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// readHookBackend calls a function before one read of the channel.
type readHookBackend struct {
	*fakeBackend
	readsUntilHook atomic.Int64
	hook           func()
}

func (b *readHookBackend) Load(ctx context.Context, id string) (string, error) {
	if id == sdk.ChannelDataID("checkout") && b.readsUntilHook.Add(-1) == -1 {
		b.hook()
	}
	return b.fakeBackend.Load(ctx, id)
}

// Blue is still withdrawn from the first abort, so the second one has nothing to publish. A runner that has
// not noticed it opens blue before one of its reads.
func TestSecondAbortOutlastsALateOpen(t *testing.T) {
	tier.Slow(t)
	for n, hasTried := int64(0), true; hasTried; n++ {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.beginAndRun(manualDeployPlan, record.Waiting)
			w.submitAndRun(record.Abort, record.Aborted)
			w.submitAndRun(record.Retry, record.Waiting)
			_ = w.Deploy(t.Context(), record.Deployment{Color: sdk.Blue, Services: []string{"order", "payment"}})
			opening, err := w.newRunner().Submit(t.Context(), "checkout", record.Continue, "")
			if err != nil {
				t.Fatal(err)
			}
			b := &readHookBackend{fakeBackend: w.backend, hook: func() {
				_, _ = w.newRunner().client().Fenced(opening).Open(t.Context(), "checkout", sdk.Blue) // it may be fenced off
			}}
			b.readsUntilHook.Store(n)
			rec, err := NewRunner(store.New(b, store.WithPoll(testPollInterval))).Abort(t.Context(), "checkout", "")
			if doc, _ := w.newStore().Document(t.Context(), "checkout"); err != nil || rec.State.Status != record.Aborted || doc.Stage.Blue != sdk.Out {
				t.Errorf("open before read %d: got %v, a release that is %s, and blue %s; want it out", n, err, rec.State.Status, doc.Stage.Blue)
			}
			hasTried = b.readsUntilHook.Load() < 0
		})
	}
}
