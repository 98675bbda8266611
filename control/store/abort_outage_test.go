package store

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// lateCallerBackend lacks the reports of processes without a colour until a time.
type lateCallerBackend struct {
	*Memory
	until time.Time
}

func (b lateCallerBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := b.Memory.Agents(ctx)
	return slices.DeleteFunc(reports, func(r sdk.Report) bool { return r.Identity.Color == sdk.Neutral && time.Now().Before(b.until) }), err
}

// The deadline has passed in the outage, and the gateway may still send new requests to blue.
func TestRollbackLetsCallersReconnectAfterAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		isAfterOutage   bool
		absence, wantIn time.Duration
	}{
		"gateway returns": {true, 20 * time.Second, 20 * time.Second},
		"gateway is lost": {true, time.Hour, 45 * time.Second},
		"no outage":       {false, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				began, stayedIn := time.Now(), time.Duration(-1)
				w.store.storage.Backend = lateCallerBackend{w.memory, began.Add(c.absence)}
				if c.isAfterOutage {
					w.store.storage.Documents().State.RecordOutage()
				}
				course := Course{Back: true, IgnoresMissing: true, IsWaived: func(string, sdk.Color) bool { return false }}
				s := w.store.With(WithCourse(course), WithAbortLimit(time.Nanosecond), WithObserver(func(e Event) {
					if p, ok := e.(Published); ok && p.Stage.Blue == sdk.Out && stayedIn < 0 {
						stayedIn = time.Since(began)
					}
				}))
				if _, err := s.Abort(w.ctx, "checkout", sdk.Blue, false); err != nil {
					t.Fatal(err)
				}
				if stayedIn < c.wantIn || stayedIn > c.wantIn+5*time.Second {
					t.Errorf("blue was taken out after %s, want about %s", stayedIn, c.wantIn)
				}
			})
		})
	}
}
