package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestNoTrafficToADeadColour(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.disconnect("order-green-2")
		before := w.doc().Revision
		_, err := w.store.Abort(w.ctx, "checkout", sdk.Blue, false)
		_ = mustFail[*transition.RuleError](t, err, "order/green down")
		_, err = w.store.Zero(w.ctx, "checkout", sdk.Blue, "alert")
		_ = mustFail[*transition.RuleError](t, err, "order/green down")
		_, err = w.store.Share(w.ctx, "checkout", sdk.PerColor[int]{Green: 1})
		_ = mustFail[*WaitError](t, err, "order/green down")
		if got := w.doc().Revision; got != before {
			t.Errorf("revision = %d, want %d", got, before)
		}
		if st, err := w.store.Status(w.ctx, "checkout"); err != nil || len(st.Faults) != 1 || !w.hasProblem("order/green down") {
			t.Errorf("status %+v, %v; want one fault, which lint names too", st, err)
		}
		if _, err := w.store.With(WithForce(true)).Abort(w.ctx, "checkout", sdk.Blue, false); err != nil {
			t.Errorf("forced abort: %v", err)
		}
	})
}

// An abort is an emergency: only evidence that the colour has died may stop it.
func TestAbortContinuesUnlessOtherColorIsKnownDead(t *testing.T) {
	for name, prepare := range map[string]func(w *testCluster){
		"both colours have lost the backend": func(w *testCluster) {
			w.startRelease()
			w.disconnect("order-blue-1")
			w.disconnect("order-green-2")
		},
		"green never had the service": func(w *testCluster) {
			w.startShop()
			w.Stop("order-green-2")
			if _, err := w.store.With(WithReplicas(map[string]int{"order/green": 0})).Activate(w.ctx, "checkout", sdk.Release{}); err != nil {
				t.Error(err)
			}
		},
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			prepare(w)
			_, err := w.store.With(WithTimeout(time.Second)).Abort(w.ctx, "checkout", sdk.Blue, false)
			if got := w.doc().Share.Blue; got != 0 {
				t.Errorf("%s: share of blue = %d, want 0: %v", name, got, err)
			}
		})
	}
}
