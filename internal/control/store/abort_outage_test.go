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
		isAfterOutage, isGreenWaived bool
		absence, wantIn              time.Duration
	}{
		"gateway returns":                {true, false, 20 * time.Second, 20 * time.Second},
		"gateway is lost":                {true, false, time.Hour, 45 * time.Second},
		"both colours have the new code": {false, true, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				began, stayedIn := time.Now(), time.Duration(-1)
				w.store.backend = lateCallerBackend{w.memory, began.Add(c.absence)}
				if c.isAfterOutage {
					w.store.Documents().State.RecordOutage()
				}
				course := Course{Back: true, IgnoresMissing: true, IsWaived: func(string, sdk.Color) bool { return c.isGreenWaived }}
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

// The command has started after the outage. Blue loses its share at once, but is not taken out.
func TestRollbackWaitsForMissingCallersUntilTheDeadline(t *testing.T) {
	for absence, wantIn := range map[time.Duration]time.Duration{20 * time.Second: 20 * time.Second, time.Hour: 30 * time.Second} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startRelease()
			began, reached := time.Now(), map[sdk.Stage]time.Duration{}
			w.store.backend = lateCallerBackend{w.memory, began.Add(absence)}
			course := Course{Back: true, IgnoresMissing: true, IsWaived: func(_ string, c sdk.Color) bool { return c == sdk.Blue }}
			s := w.store.With(WithCourse(course), WithObserver(func(e Event) {
				if p, ok := e.(Published); ok && reached[p.Stage.Blue] == 0 {
					reached[p.Stage.Blue] = time.Since(began) + 1
				}
			}))
			if _, err := s.Abort(w.ctx, "checkout", sdk.Blue, false); err != nil || time.Since(began) > time.Minute {
				t.Fatalf("got %v after %s, want a certificate within a minute", err, time.Since(began))
			}
			if out := reached[sdk.Out]; reached[sdk.Registered] > time.Second || out < wantIn || out > wantIn+5*time.Second {
				t.Errorf("blue reached its stages after %v; want no share at once, and out after about %s", reached, wantIn)
			}
		})
	}
}
