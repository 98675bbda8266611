package store

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A process that ends in good order between two commands does not count as missing in the second
// one.
func TestCleanShutdownBetweenCommandsIsNotMissing(t *testing.T) {
	for name, lost := range map[string]bool{"in good order": false, "lost": true} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startRelease()
				if lost {
					w.disconnect(gateway)
				} else {
					w.Stop(gateway)
				}
				next := w.newController()
				st, err := next.Status(w.ctx, "checkout")
				if err != nil || (len(st.Holds) > 0) != lost {
					t.Errorf("status: %v, %v", st.Holds, err)
				}
				if ids, err := w.newController().Missing(w.ctx, "checkout"); err != nil || (len(ids) > 0) != lost {
					t.Errorf("missing: %v, %v", ids, err)
				}
				_, err = next.Close(w.ctx, "checkout", sdk.Blue)
				if lost {
					_ = mustFail[*WaitError](t, err, gateway, "missing")
				} else if err != nil {
					t.Errorf("close: %v", err)
				}
			})
		})
	}
}
