package store

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newController returns a new controller over the same backend, without the memory of the first one.
func (w *testCluster) newController(opts ...Option) *Store {
	return New(w.memory, append([]Option{WithAuthor("bob@desk"), WithTimeout(20 * time.Second), WithObserver(w.recordEvent)}, opts...)...)
}

// A process that disappears between two commands is missing in the second one, until an operator
// or a list of hosts declares it dead.
func TestStoredRosterSurvivesControllerRestart(t *testing.T) {
	tests := []struct {
		name    string
		resolve func(w *testCluster, boot string) *Store
		missd   bool
	}{
		{"no declaration", func(w *testCluster, _ string) *Store { return w.newController() }, true},
		{"declared dead", func(w *testCluster, boot string) *Store {
			if err := w.newController().DeclareDead(w.ctx, "checkout", "node-7 is off", boot); err != nil {
				w.t.Fatal(err)
			}
			return w.newController()
		}, false},
		{"by an option", func(w *testCluster, boot string) *Store { return w.newController(WithDead(boot)) }, false},
		{"by an option of an earlier command", func(w *testCluster, boot string) *Store {
			if _, err := w.newController(WithDead(boot), WithNote("ticket-9")).WaitConverged(w.ctx, "checkout", 0); err != nil {
				w.t.Error(err)
			}
			return w.newController()
		}, false},
		{"by the list of hosts", func(w *testCluster, _ string) *Store {
			return w.newController(withAliveHosts(map[string][]string{"gateway": {"another-pod"}}))
		}, false},
		{"its host is alive", func(w *testCluster, boot string) *Store {
			return w.newController(withAliveHosts(map[string][]string{"gateway": {"h-" + boot}}))
		}, true},
		{"another service's hosts", func(w *testCluster, _ string) *Store {
			return w.newController(withAliveHosts(map[string][]string{"order": {}}))
		}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startRelease()
				w.disconnect(gateway)
				s := tt.resolve(w, gateway)
				cert, err := s.Close(w.ctx, "checkout", sdk.Blue)
				if tt.missd {
					wait := mustFail[*WaitError](t, err, gateway, "unknown until an operator declares")
					if wait.Holds[0].Kind != fleet.KindMissing {
						t.Errorf("got %v, want a process that is missing", wait.Holds)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				if len(cert.Dead) != 1 || cert.Dead[0].Boot != gateway || cert.Dead[0].Reason == "" || cert.Dead[0].By == "" {
					t.Errorf("the certificate says %+v of who was dead", cert.Dead)
				}
			})
		})
	}
}

func TestDeclareDeadNeedsMissingProcessAndReason(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		s := w.newController()
		if err := s.DeclareDead(w.ctx, "checkout", "I think so", gateway); !errors.Is(err, errNotMissing) {
			t.Errorf("of a process that reports: %v", err)
		}
		w.disconnect(gateway)
		if err := s.DeclareDead(w.ctx, "checkout", "", gateway); err == nil || !strings.Contains(err.Error(), "reason") {
			t.Errorf("without a reason: %v", err)
		}
		if err := s.DeclareDead(w.ctx, "checkout", "off", gateway, "nobody"); !errors.Is(err, errNotMissing) || !strings.Contains(err.Error(), gateway) {
			t.Errorf("of nobody: %v, want one that names who is missed", err)
		}
		if ids, err := s.Missing(w.ctx, "checkout"); err != nil || len(ids) != 1 || ids[0].Boot != gateway {
			t.Errorf("missing: %v, %v", ids, err)
		}
		if r, err := s.Roster(w.ctx, "checkout"); err != nil || len(r.Dead) != 0 || len(r.Processes["gateway/neutral"]) != 1 {
			t.Errorf("roster: %+v, %v", r, err)
		}
	})
}

// After a certificate, every controller lets the processes of the colour disappear. A process
// that says goodbye or is replaced on its host is not missing for a later controller if an
// earlier one has recorded this.
func TestRosterForgetsCleanShutdowns(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		for _, id := range w.OfColor(sdk.Blue) {
			w.Stop(id.Boot)
			w.start(id.Service, sdk.Blue, "v2")
		}
		w.restart(gateway)
		<-time.After(time.Minute) // it has reported
		if _, err := w.newController().WaitConverged(w.ctx, "checkout", 0); err != nil {
			t.Fatalf("a later controller misses who was certified: %v", err)
		}
		if _, err := w.newController().Open(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatalf("%v\n%s", err, w.eventLog())
		}
		r, err := w.store.Roster(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		var boots []string
		for key, list := range r.Processes {
			for _, p := range list {
				boots = append(boots, p.Boot)
				if p.Excused {
					t.Errorf("%s %s is still excused in a colour that is in", key, p.Boot)
				}
			}
		}
		if len(boots) != 5 || slices.Contains(boots, gateway) {
			t.Errorf("got %v, want the five that are there", boots)
		}
	})
}

// The roster of an earlier release has no effect on the current one. The same applies to the
// roster of a release that was never published.
func TestRosterOfEarlierReleaseIsIgnored(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		if _, err := w.store.Finish(w.ctx, "checkout"); err != nil {
			t.Fatal(err)
		}
		w.disconnect(gateway)
		if r, err := w.newController().Roster(w.ctx, "checkout"); err != nil || r != nil {
			t.Errorf("after the release: %+v, %v", r, err)
		}
		s := w.newController()
		if _, err := s.Activate(w.ctx, "checkout", sdk.Release{ID: "r2", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		if ids, err := w.store.Missing(w.ctx, "checkout"); err != nil || len(ids) != 0 {
			t.Errorf("the controller of the first release misses %v, %v in the second", ids, err)
		}
		future := strings.Replace(w.loadText(catalog.Roster+"checkout"), "began: ", "began: 9", 1)
		w.memory.Put(catalog.Roster+"checkout", future)
		if r, err := w.newController().Roster(w.ctx, "checkout"); err != nil || r != nil {
			t.Errorf("of a release that did not come about: %+v, %v", r, err)
		}
	})
}

func (w *testCluster) loadText(dataID string) string {
	text, err := w.memory.Load(w.ctx, dataID)
	if err != nil {
		w.t.Fatal(err)
	}
	return text
}

// rosterWriteCounter counts the writes of the roster.
type rosterWriteCounter struct {
	*Memory
	writes atomic.Int64
}

func (c *rosterWriteCounter) Publish(ctx context.Context, dataID, content, old string) error {
	if strings.HasPrefix(dataID, catalog.Roster) {
		c.writes.Add(1)
	}
	return c.Memory.Publish(ctx, dataID, content, old)
}

// maxRosterWrites is slightly higher than the documented number for a release with two
// deployments, because processes report at random times.
const maxRosterWrites = 9

// A release writes the roster only a few times, however long it takes.
func TestReleaseWritesRosterOnlyAFewTimes(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		backend := &rosterWriteCounter{Memory: w.memory}
		s := New(backend, WithAuthor("ann"))
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		must(s.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}))
		for _, color := range []sdk.Color{sdk.Blue, sdk.Green} {
			must(s.Close(w.ctx, "checkout", color))
			for _, id := range w.OfColor(color) {
				w.Stop(id.Boot)
				<-time.After(2 * time.Second) // as in a rolling deployment
				w.start(id.Service, color, "v2")
			}
			must(s.WaitDeployed(w.ctx, "checkout", color, Deployment{Version: "v2", Warm: time.Minute}))
			must(s.Open(w.ctx, "checkout", color))
			for n := range 20 {
				must(s.Share(w.ctx, "checkout", share(100, 100).With(color, n+1)))
			}
			must(s.Promote(w.ctx, "checkout", color))
		}
		must(s.Finish(w.ctx, "checkout"))
		t.Logf("%d writes", backend.writes.Load())
		if got := backend.writes.Load(); got < 3 || got > maxRosterWrites {
			t.Errorf("the roster was written %d times, want 3 to %d", got, maxRosterWrites)
		}
	})
}

// Controllers that write the roster at the same time do not lose a process.
func TestConcurrentRosterWritesLoseNoProcess(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		a, b := w.newController(), w.newController()
		var boots []string
		for i := range 4 {
			boots = append(boots, w.start("stock", sdk.Neutral, fmt.Sprint(i)))
			<-time.After(30 * time.Second)
			errs := make(chan error)
			for _, s := range []*Store{a, b} {
				go func() {
					_, err := s.WaitConverged(w.ctx, "checkout", 0)
					errs <- err
				}()
			}
			if err := errors.Join(<-errs, <-errs); err != nil {
				t.Fatal(err)
			}
		}
		for _, boot := range boots {
			w.disconnect(boot)
		}
		if ids, err := w.newController().Missing(w.ctx, "checkout"); err != nil || len(ids) != len(boots) {
			t.Errorf("missing %v, %v, want %v", ids, err, boots)
		}
	})
}

// The public form of a roster has the content and the validation of the stored document.
func TestRosterReturnsTheStoredDocument(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		w.disconnect(gateway)
		if err := w.store.DeclareDead(w.ctx, "checkout", "node is off", gateway); err != nil {
			t.Fatal(err)
		}
		text, want := w.loadText(catalog.Roster+"checkout"), &roster.Document{}
		if err := sdk.ReadStrict(text, want); err != nil {
			t.Fatal(err)
		}
		if got, err := w.store.Roster(w.ctx, "checkout"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
		if got, err := sdk.Render(want); err != nil || got != text {
			t.Errorf("got %q, %v, want %q", got, err, text)
		}
		want.Dead[0].By, want.Processes["order/blue"][0].Boot = "", ""
		_ = mustFail[*sdk.FieldError](t, want.Validate(), "dead[0]", "no boot id")
	})
}

func withAliveHosts(hosts map[string][]string) Option {
	return WithInventory(func(context.Context) (Inventory, error) { return Inventory{Alive: hosts}, nil })
}
