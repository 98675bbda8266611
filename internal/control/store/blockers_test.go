package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestStepsContinueWhenTheirBlockerEnds(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		const delay = time.Minute
		gateway := w.startRelease()
		expectWait := func(began time.Time, err error, blocker ...string) {
			t.Helper()
			if err != nil || time.Since(began) < delay || !w.hasEvent(blocker...) {
				t.Fatalf("got %v after %v, want a wait of %v for %q:\n%s", err, time.Since(began), delay, blocker, w.eventLog())
			}
		}
		began := time.Now()
		w.runAfter(time.Second, func() { w.disconnect(gateway) })
		w.runAfter(delay, func() { w.isDisconnected[gateway].Store(false) })
		_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		expectWait(began, err, "gateway/neutral", "missing")

		opened := time.Now()
		w.Clients["order-blue-1"].AddPart("rpc", sdk.PartFunc(func(ch *sdk.Channel) []sdk.Blocker {
			if ch.Stage.Blue != sdk.Out && time.Since(opened) < delay {
				return []sdk.Blocker{wiretext.NoInstance.New("payment/blue")}
			}
			return nil
		}))
		w.runAfter(delay, w.Clients["order-blue-1"].Recheck)
		_, err = w.store.Open(w.ctx, "checkout", sdk.Blue)
		expectWait(opened, err, "order/blue", "blind payment/blue")
	})
}
