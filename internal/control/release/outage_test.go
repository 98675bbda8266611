package release

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// freezingBackend hangs once, as a stopped server does. After the thaw it has lost all reports, and
// they come back one after the other, green ones last.
type freezingBackend struct {
	*fakeBackend
	freezeEndTime atomic.Pointer[time.Time]
}

func (b *freezingBackend) freeze(d time.Duration) {
	if b.freezeEndTime.CompareAndSwap(nil, new(time.Now().Add(d))) {
		b.SetError(errors.New("request timed out"))
		time.AfterFunc(d, func() { b.SetError(nil) })
	}
}

func (b *freezingBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := b.fakeBackend.Agents(ctx)
	thaw := b.freezeEndTime.Load()
	return slices.DeleteFunc(reports, func(r sdk.Report) bool {
		return thaw != nil && time.Since(*thaw) < time.Duration(1+r.Identity.Color)*8*time.Second
	}), err
}

// A release completes wherever the backend freezes: for 20 s, and for longer than each limit of
// the runner. The freeze begins after a write of the runner; the soak test tries every write.
func TestReleaseSurvivesBackendFreezeInEveryPhase(t *testing.T) {
	tier.Slow(t)
	for length, stride := range map[time.Duration]int{20 * time.Second: soak.Pick(4, 1), 2 * clock.OutageTimeout: soak.Pick(13, 1)} {
		t.Run(fmt.Sprint(length), func(t *testing.T) {
			t.Parallel()
			for n, hasFrozen := 1, true; hasFrozen && !t.Failed(); n += stride { // write 1 stores the release
				withCluster(t, func(t *testing.T, w *testCluster) {
					b := &freezingBackend{fakeBackend: w.backend}
					w.backend.setWriteHook(n, func() { b.freeze(length) })
					rec := runUntilStopped(t, NewRunner(store.New(b, store.WithPoll(testPollInterval)), WithDeployer(w), WithPoll(testPollInterval), WithLogger(slog.New(slog.DiscardHandler))))
					if rec.State.Status != record.Completed {
						t.Errorf("freeze after write %d: %s is %s: %s", n, rec.Step(), rec.State.Status, rec.State.Why)
					}
					hasFrozen = b.freezeEndTime.Load() != nil
					<-time.After(length) // the processes must be able to stop
				})
			}
		})
	}
}

// runUntilStopped runs shopPlan until it is over, has failed or aborts.
func runUntilStopped(t *testing.T, r *Runner) *record.Record {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.changeObserver = func(c record.Change) {
		if c.Status == record.Failed || c.Status == record.Aborting {
			cancel()
		}
	}
	if _, err := r.Begin(ctx, shopPlan); err != nil {
		t.Fatal(err)
	}
	rec, err := r.Run(ctx, "checkout")
	if rec == nil {
		t.Fatal(err)
	}
	return rec
}
