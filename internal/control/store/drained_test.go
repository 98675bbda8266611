package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeJobAdapter is an adapter that runs one job.
type fakeJobAdapter struct {
	client      *sdk.Client
	mu          sync.Mutex
	work        sdk.Work
	neverDrains bool // does not hand over the job when the rules require it
}

func (j *fakeJobAdapter) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (j *fakeJobAdapter) Work(ch *sdk.Channel) []sdk.Work {
	j.mu.Lock()
	defer j.mu.Unlock()
	w := j.work
	w.Name, w.Revision = "nightly", ch.Revision
	w.Drained = !j.neverDrains && ch.StageOf(j.client.Identity().Color) < sdk.Full
	return []sdk.Work{w}
}

func (j *fakeJobAdapter) set(f func(*fakeJobAdapter)) {
	j.mu.Lock()
	f(j)
	j.mu.Unlock()
	j.client.Recheck()
}

// addJob adds a job to a process of the service and colour.
func (w *testCluster) addJob(service string, color sdk.Color) *fakeJobAdapter {
	for _, c := range w.Clients {
		if id := c.Identity(); id.Service == service && id.Color == color {
			j := &fakeJobAdapter{client: c}
			c.AddPart(sdk.KindJob, j)
			return j
		}
	}
	w.t.Fatal("no such process")
	return nil
}

// A running job blocks the certificate. A job that starts later revokes it.
func TestRunningJobBlocksOrRevokesCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		j := w.addJob("payment", sdk.Blue)
		j.set(func(j *fakeJobAdapter) { j.work.Running, j.work.Starts = 1, 1 })
		s := w.newController(WithTimeout(30*time.Second), WithPoll(time.Second))
		interrupted, cancel := context.WithTimeout(w.ctx, 100*time.Second)
		defer cancel()
		_, err := s.Close(interrupted, "checkout", sdk.Blue)
		wait := mustFail[*WaitError](t, err, "payment/blue", "undrained", "job nightly: 1 running")
		if wait.Holds[0].Kind != certificate.KindUndrained {
			t.Errorf("got %v", wait.Holds)
		}
		j.set(func(j *fakeJobAdapter) { j.work.Running = 0 })
		cert, err := s.Close(w.ctx, "checkout", sdk.Blue)
		if err != nil {
			t.Fatal(err)
		}
		found := false
		for _, e := range cert.Roster {
			for _, work := range e.Work {
				found = true
				if want := (Work{Kind: "job", Name: "nightly", Drained: true, Starts: 1, Revision: cert.Revision}); work != want || e.Service != "payment" {
					t.Errorf("%s: got %+v, want %+v", e.Service, work, want)
				}
			}
		}
		if !found {
			t.Errorf("no job in the evidence: %+v", cert)
		}
		<-time.After(time.Minute)
		if _, err := s.Certificate(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Errorf("while nothing starts: %v", err)
		}
		j.set(func(j *fakeJobAdapter) { j.work.Starts++ })
		<-time.After(time.Minute)
		if _, err := s.Certificate(w.ctx, "checkout", sdk.Blue); !errors.Is(err, ErrRevoked) || !strings.Contains(err.Error(), "1 job shards since the drain certificate") {
			t.Errorf("after a start: %v, want it revoked", err)
		}
		if !w.hasEvent("ALARM", "payment/blue") {
			t.Error("no alarm")
		}
	})
}

// An adapter that declares jobs but does not report their state blocks the certificate.
func TestUnreportedJobStateBlocksCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		for _, c := range w.Clients {
			if id := c.Identity(); id.Service == "order" && id.Color == sdk.Blue {
				c.AddPart(sdk.KindJob, sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return nil }))
			}
		}
		_, err := w.newController().Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, "order/blue", "silent", "job")
	})
}

// Process clocks that differ by five minutes, in both directions, have no effect. They do not
// block a release, do not certify a colour that is not drained, and do not change when a
// deployment counts as warm.
func TestClockSkewDoesNotAffectRelease(t *testing.T) {
	for _, sign := range []time.Duration{-1, 0, 1} {
		t.Run(fmt.Sprint(sign*5*time.Minute), func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				n := 0
				w.clockSkew = func(string) time.Duration {
					n++
					if sign != 0 && n%2 == 0 { // some clocks are correct
						return 0
					}
					return sign * 5 * time.Minute
				}
				gateway := w.startRelease()
				began := time.Now()
				cert, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
				if err != nil || !cert.Drained {
					t.Fatalf("%+v, %v\n%s", cert, err, w.eventLog())
				}
				if took := time.Since(began); took > time.Minute {
					t.Errorf("closed after %s", took)
				}
				if _, err := w.newController().Certificate(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Error(err)
				}
				for _, id := range w.OfColor(sdk.Blue) {
					w.Stop(id.Boot)
					w.start(id.Service, sdk.Blue, "v2")
				}
				began = time.Now()
				if _, err := w.store.WaitDeployed(w.ctx, "checkout", sdk.Blue, Deployment{Version: "v2", Warm: time.Minute}); err != nil {
					t.Fatalf("%v\n%s", err, w.eventLog())
				}
				if took := time.Since(began); took < 55*time.Second || took > 75*time.Second {
					t.Errorf("warm after %s, want a minute", took)
				}
				w.disconnect(gateway)
				_, err = w.newController().Open(w.ctx, "checkout", sdk.Blue)
				_ = mustFail[*WaitError](t, err, gateway, "missing")
			})
		})
	}
}

// A process that loses its connection to the backend while it still serves blocks the
// certificate. This applies to the store that saw its reports and for a later one.
func TestDisconnectedProcessBlocksCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		var boot string
		for b, c := range w.Clients {
			if id := c.Identity(); id.Service == "order" && id.Color == sdk.Blue {
				boot = b
			}
		}
		w.requestCounter(boot).Begin(sdk.Blue)
		w.runAfter(30*time.Second, func() { w.disconnect(boot) })
		_, err := w.newController(WithTimeout(time.Minute)).Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, boot, "missing")
		_, err = w.newController().Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, boot, "missing")
		if cert, _ := w.newController().Certificate(w.ctx, "checkout", sdk.Blue); cert != nil {
			t.Errorf("got %+v", cert)
		}
		w.requestCounter(boot).End(sdk.Blue)
	})
}

// An instance without a process that reports blocks the close. If the instance appears after the
// close has begun, it blocks the certificate.
func TestInstancesWithoutReportsBlockRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		hosts := map[string][]Instance{"order": {{Address: "10.0.0.1:20000", Color: sdk.Blue}, {Address: "10.0.0.1:20001", Color: sdk.Blue}, {Address: "10.0.0.2:20000", Color: sdk.Blue}}}
		s := w.newController(WithRegistry(func(context.Context, []string) (map[string][]Instance, error) {
			return hosts, nil
		}))
		before := w.doc().Revision
		_, err := s.Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, "order/blue", "unreported", "2 hosts are in the registry, but only 1 processes report")
		if now := w.doc(); now.Revision != before {
			t.Errorf("it was published: revision %d, before %d", now.Revision, before)
		}
		hosts["order"] = hosts["order"][:2]
		_, err = s.Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*WaitError](t, err, "order/blue", "1 hosts are still enabled")
		delete(hosts, "order")
		if cert, err := s.Close(w.ctx, "checkout", sdk.Blue); err != nil || !cert.Drained {
			t.Errorf("%+v, %v", cert, err)
		}
	})
}

// A registry without any of the registered processes is the wrong one. No step may conclude from
// it that no instances are left.
func TestWrongRegistryBlocksRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		for _, c := range w.Clients {
			c.AddPart("provider", sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return nil }))
		}
		<-time.After(time.Minute) // all have reported the adapter
		wrong := w.newController(WithRegistry(func(context.Context, []string) (map[string][]Instance, error) { return nil, nil }))
		before := w.doc().Text
		refused := func(step string, err error) {
			t.Helper()
			wait := mustFail[*WaitError](t, err, "order/green unregistered", "--registry-namespace")
			if w.doc().Text != before && step != "certify" {
				t.Errorf("%s has published: %v", step, wait)
			}
		}
		_, err := wrong.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green})
		refused("activate", err)
		if _, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		before = w.doc().Text
		_, err = wrong.Close(w.ctx, "checkout", sdk.Blue)
		refused("close", err)
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		_, err = wrong.Certify(w.ctx, "checkout", sdk.Blue)
		refused("certify", err)
		right := w.newController(WithRegistry(func(_ context.Context, services []string) (map[string][]Instance, error) {
			all := map[string][]Instance{}
			for _, s := range services {
				all[s] = []Instance{{Address: "10.0.0.1:20000", Color: sdk.Green}}
			}
			return all, nil
		}))
		if cert, err := right.Certify(w.ctx, "checkout", sdk.Blue); err != nil || !cert.Drained {
			t.Errorf("with the right registry: %+v, %v", cert, err)
		}
	})
}

// WaitDrained waits for the operation that drains the colour, and does not disturb it.
func TestWaitDrainedDoesNotDisturbTheDrain(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		s := w.newController(WithTimeout(3*time.Minute), WithProgress(time.Second))
		type result struct {
			cert *Certificate
			err  error
		}
		done := make(chan result, 3)
		for range 3 {
			go func() {
				cert, err := s.WaitDrained(w.ctx, "checkout", sdk.Blue)
				done <- result{cert, err}
			}()
		}
		<-time.After(time.Minute)
		cert, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		if err != nil {
			t.Fatalf("the waits have disturbed the close: %v", err)
		}
		for range 3 {
			if r := <-done; r.err != nil || r.cert.Revision != cert.Revision || r.cert.By != "ann@desk" {
				t.Errorf("got %+v, %v, want the certificate of who closed it", r.cert, r.err)
			}
		}
		if !w.hasEvent("59s of 3m0s: blue is full") {
			t.Errorf("no progress:\n%s", w.eventLog())
		}
	})
}

// WaitDrained certifies a colour that an operator has taken out without a certificate. It
// publishes nothing into a release that a runner controls.
func TestWaitDrainedCertifiesUnlessRunnerControlsRelease(t *testing.T) {
	for _, byRunner := range []bool{false, true} {
		t.Run(fmt.Sprintf("by runner %v", byRunner), func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				s := w.newController()
				if byRunner {
					s = s.With(WithFence(7))
				}
				if _, err := s.Close(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Fatal(err)
				}
				w.memory.Put(catalog.Certificate+"checkout.blue", "")
				before := w.doc().Revision
				cert, err := w.newController(WithTimeout(time.Minute)).WaitDrained(w.ctx, "checkout", sdk.Blue)
				if !byRunner {
					if err != nil || !cert.Drained {
						t.Errorf("got %+v, %v", cert, err)
					}
					return
				}
				_ = mustFail[*NotDrainedError](t, err, "at stage out, but has no drain certificate")
				if now := w.doc().Revision; now != before {
					t.Errorf("revision %d was published into a runner's release", now)
				}
			})
		})
	}
}

func TestWaitDrainedListsRemainingWork(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		for _, c := range w.Clients {
			if c.Identity().Service == "gateway" {
				c.Activity().Counter("checkout").Begin(sdk.Blue)
				defer c.Activity().Counter("checkout").End(sdk.Blue)
			}
		}
		if _, err := w.store.Share(w.ctx, "checkout", share(0, 1)); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		_, err := w.newController().WaitDrained(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*NotDrainedError](t, err, "blue is full", "gateway/neutral", "1 blue requests in flight")
		if !errors.Is(err, ErrNotDrained) {
			t.Error("it does not wrap ErrNotDrained")
		}
	})
}

// If two operators drain one colour at the same time, each of them may get a conflict. The colour
// is certified in the end.
func TestConcurrentClosesEndWithCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		errs := make(chan error, 2)
		for range 2 {
			s := w.newController()
			go func() {
				_, err := s.Close(w.ctx, "checkout", sdk.Blue)
				errs <- err
			}()
		}
		failed := 0
		for range 2 {
			if err := <-errs; err != nil {
				failed++
				if !errors.Is(err, sdk.ErrConflict) {
					t.Error(err)
				}
			}
		}
		if failed == 2 {
			if _, err := w.newController().Close(w.ctx, "checkout", sdk.Blue); err != nil {
				t.Errorf("called again: %v", err)
			}
		}
		if cert, err := w.newController().WaitDrained(w.ctx, "checkout", sdk.Blue); err != nil || !cert.Drained {
			t.Errorf("%+v, %v", cert, err)
		}
	})
}
