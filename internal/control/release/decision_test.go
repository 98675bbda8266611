package release

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// readOnlyBackend answers reads, and fails all writes while it has an error.
type readOnlyBackend struct {
	*fakeBackend
	err atomic.Pointer[error]
}

func (b *readOnlyBackend) Publish(ctx context.Context, id, content, old string) error {
	if err := b.err.Load(); err != nil {
		return *err
	}
	return b.fakeBackend.Publish(ctx, id, content, old)
}

// adviceDetector notes that the log has advised to stop the new code.
type adviceDetector struct{ atomic.Bool }

func (d *adviceDetector) Write(line []byte) (int, error) {
	d.CompareAndSwap(false, strings.Contains(string(line), "stop the blue processes"))
	return len(line), nil
}

// The new code fails only during the outage, so no later verdict repeats the decision.
func TestDecisionToGoBackOutlastsABackendThatCannotWrite(t *testing.T) {
	tier.Slow(t)
	for name, tt := range map[string]struct {
		hold string
		err  error
	}{
		"in a hold":               {"10m", errors.New("read-only")},
		"after the end of a hold": {"20s", errors.New("read-only")},
		"without the right":       {"10m", sdk.ErrPermanent},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				var isBroken atomic.Bool
				w.startShopTraffic(func(version string, r *rand.Rand) bool { return isBroken.Load() && failNewCodeAtRate(0.2)(version, r) })
				b, advised := &readOnlyBackend{fakeBackend: w.backend}, &adviceDetector{}
				runUntilStatus(t, w, healthPlan+"ramp: {steps: [50], hold: "+tt.hold+"}\n", record.Holding)
				b.err.Store(&tt.err)
				time.AfterFunc(time.Minute, func() { isBroken.Store(true) })
				time.AfterFunc(4*time.Minute, func() {
					if isBroken.Store(false); !advised.Load() {
						t.Error("operators have got no advice")
					}
				})
				time.AfterFunc(25*time.Minute, func() { b.err.Store(nil) })
				r := NewRunner(store.New(b, store.WithPoll(testPollInterval)), WithDeployer(w), WithPoll(testPollInterval), WithFailFast(true), WithLogger(slog.New(slog.NewTextHandler(advised, nil))))
				rec, err := r.Run(t.Context(), "checkout")
				if err != nil || rec.State.Status != record.Aborted || !strings.Contains(rec.State.Why, "worse") {
					t.Errorf("got %+v, %v; want an abort by the gate", rec.State, err)
				}
			})
		})
	}
}
