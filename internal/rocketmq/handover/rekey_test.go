package handover_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// expectChannels compares the channels of the groups, as the engine reads them.
func (w *testCluster) expectChannels(want preflight.GroupChannels) {
	w.t.Helper()
	if got, err := w.store.GroupChannels(w.t.Context()); err != nil || !maps.Equal(got, want) {
		w.t.Errorf("got the channels %v (%v), want %v", got, err, want)
	}
}

func TestReleaseRekeysOnlyItsServicesAndKeepsBacklogs(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		earlier := w.history()
		for range 2 { // the second call changes nothing
			if err := handover.RekeyForRelease(t.Context(), w.store, "nightly", "stock"); err != nil {
				t.Fatal(err)
			}
		}
		w.expectChannels(preflight.GroupChannels{"stock": "nightly", "mail": "checkout"})
		h := w.history()
		const text = "checkout:b:1~nightly:g:1"
		if was, is := mq.Owner(h, stock, earlier.Stamp(text)), mq.Owner(h, stock, h.Stamp(text)); was.Color != sdk.Blue || is.Color != sdk.Green || h.Epoch != earlier.Epoch+1 {
			t.Errorf("at epoch %d, a waiting message belongs to %v and a new one to %v, want one more epoch, blue and green", h.Epoch, was.Color, is.Color)
		}
		if got := w.Clients["stock-blue"].State().Messages.Epoch; got != h.Epoch {
			t.Errorf("a consumer follows epoch %d, want %d", got, h.Epoch)
		}
	})
}

func TestReleaseDoesNotTakeAGroupFromAnotherRelease(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		if _, err := w.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		if err := handover.RekeyForRelease(t.Context(), w.store, "nightly", "stock"); !errors.Is(err, handover.ErrTarget) {
			t.Errorf("got %v, want a refusal", err)
		}
		w.expectChannels(preflight.GroupChannels{"stock": "checkout", "mail": "checkout"})
	})
}

// CreateGroups implements [mq.GroupCreator].
func (d driver) CreateGroups(ctx context.Context, _ []string, subs ...mq.Subscription) error {
	return d.Prepare(ctx, subs...)
}

func TestNewGroupFollowsTheChannelOfItsService(t *testing.T) {
	withMigratedCluster(t, func(t *testing.T, w *testCluster) {
		w.startGroup("stock", "audit")
		if _, err := handover.Migrate(t.Context(), w.store, "nightly"); err != nil {
			t.Fatal(err)
		}
		w.expectChannels(preflight.GroupChannels{"stock": "checkout", "audit": "checkout", "mail": "checkout"})
	})
}

// storeWithOldProducer also reports a producer of version 0.10.0, which follows each history at once.
type storeWithOldProducer struct{ *store.Store }

func (s storeWithOldProducer) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := s.Store.Agents(ctx)
	return append(reports, sdk.Report{Identity: sdk.Identity{Service: "cart"}, Caps: []string{"mq history"}}), err
}

// fillHistory publishes rekeys of stock, one a day until now. The group then follows checkout.
func (w *testCluster) fillHistory(days int) {
	w.t.Helper()
	h := w.history()
	was, err := h.Document()
	for n := days; n > 0 && err == nil; n-- {
		if h, err = h.Rekey(mq.NewMark(), []string{"nightly", "checkout"}[n%2], stock); err == nil {
			h = h.WithCheckpoint(time.Now().AddDate(0, 0, -n))
		}
	}
	if err != nil {
		w.t.Fatal(err)
	}
	doc, err := h.Document()
	if err := errors.Join(err, w.store.Replace(w.t.Context(), catalog.Migrations, doc, was)); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(10 * time.Second)
}

func TestRekeyCompactsOnlyALargeHistoryThatAllProcessesCanFollow(t *testing.T) {
	for name, tt := range map[string]struct {
		days          int
		hasOldProcess bool
		wantEntries   int
		wantErr       string
	}{
		"small":                           {days: 100, wantEntries: 103},
		"large":                           {days: 300, wantEntries: 32},
		"large, with an old process":      {days: 300, hasOldProcess: true, wantEntries: 303},
		"very large":                      {days: 760, wantEntries: 32},
		"very large, with an old process": {days: 760, hasOldProcess: true, wantEntries: 762, wantErr: "upgrade the SDK of these services: cart"},
	} {
		t.Run(name, func(t *testing.T) {
			withMigratedCluster(t, func(t *testing.T, w *testCluster) {
				w.fillHistory(tt.days)
				var estate handover.Estate = w.store
				if tt.hasOldProcess {
					estate = storeWithOldProducer{w.store}
				}
				err := handover.RekeyForRelease(t.Context(), estate, "nightly", "stock") // waits until the processes accept the result
				if (err != nil) != (tt.wantErr != "") || err != nil && !strings.Contains(err.Error(), tt.wantErr) {
					t.Errorf("got %v, want the error %q", err, tt.wantErr)
				}
				if got := len(w.history().Entries); got != tt.wantEntries {
					t.Errorf("got %d entries, want %d", got, tt.wantEntries)
				}
			})
		})
	}
}
