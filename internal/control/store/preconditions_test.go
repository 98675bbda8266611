package store

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeObserver is an adapter that follows all rules and reports given observations.
type fakeObserver struct {
	client       *sdk.Client
	observations atomic.Pointer[sdk.Sights]
}

func (s *fakeObserver) Behind(*sdk.Channel) []sdk.Blocker { return nil }

func (s *fakeObserver) Observe() sdk.Sights { return *s.observations.Load() }

func (s *fakeObserver) setObservations(x sdk.Sights) {
	s.observations.Store(&x)
	s.client.Recheck()
}

// addObserver adds an observer to a process.
func (w *testCluster) addObserver(boot string, x sdk.Sights) *fakeObserver {
	s := &fakeObserver{client: w.Clients[boot]}
	s.observations.Store(&x)
	s.client.AddPart("rpc", s)
	<-time.After(time.Minute)
	return s
}

// Callers report instances without a colour that have no SDK.
func TestInstanceWithoutColorBlocksRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startShop()
		observer := w.addObserver(gateway, sdk.Sights{Uncoloured: []sdk.Sighting{
			{Service: "order", Address: "10.0.0.1:20880"}, {Service: "legacy", Address: "10.0.0.2:20880"},
		}})
		_, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1"})
		_ = mustFail[*transition.RuleError](t, err, "without a colour", "order/neutral", "at 10.0.0.1:20880", "reported by process gateway:")
		if strings.Contains(err.Error(), "legacy") {
			t.Errorf("the refusal names a service that is in no channel: %v", err)
		}
		observer.setObservations(sdk.Sights{})
		<-time.After(time.Minute)
		if _, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1"}); err != nil {
			t.Fatalf("after the instance is gone: %v", err)
		}
		observer.setObservations(sdk.Sights{Uncoloured: []sdk.Sighting{{Service: "payment", Address: "10.0.0.3:20880"}}})
		<-time.After(time.Minute)
		_, err = w.store.Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*transition.RuleError](t, err, "payment/neutral", "10.0.0.3:20880")
		if _, err := w.store.With(WithNeutral(true)).Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Errorf("allowed: %v", err)
		}
		if !w.hasEvent("warning", "10.0.0.3:20880") {
			t.Error("no warning")
		}
		_, err = w.store.Open(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*transition.RuleError](t, err, "payment/neutral")
	})
}

// A second release is refused if callers see one interface with services of both channels.
func TestInterfaceSharedByTwoChannelsBlocksRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		if _, err := w.store.Create(w.ctx, "goods", []string{"stock"}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.store.Create(w.ctx, "aside", []string{"mail"}); err != nil {
			t.Fatal(err)
		}
		for _, c := range sdk.Colors {
			w.start("stock", c, "v1")
			w.start("mail", c, "v1")
		}
		w.addObserver(gateway, sdk.Sights{Shared: []string{"order,stock", "legacy,mail", "order,payment"}})
		_, err := w.store.Activate(w.ctx, "goods", sdk.Release{ID: "r2"})
		refused := mustFail[*transition.RuleError](t, err, "order and stock", "channel checkout", "reported by process gateway:")
		if refused.Rule != transition.RuleS3 {
			t.Errorf("rule %s, want %s", refused.Rule, transition.RuleS3)
		}
		if doc, err := w.store.Document(w.ctx, "goods"); err != nil || doc.IsActive() {
			t.Errorf("the channel is active all the same, or %v", err)
		}
		if ix, err := w.store.Index(w.ctx); err != nil || ix.Owners["stock"] != "" {
			t.Errorf("the refused channel has claimed stock, or %v", err)
		}
		if _, err := w.store.Activate(w.ctx, "aside", sdk.Release{ID: "r3"}); err != nil {
			t.Errorf("a channel that shares nothing: %v", err)
		}
		if _, err := w.store.With(WithForce(true)).Activate(w.ctx, "goods", sdk.Release{ID: "r2"}); err != nil || !w.hasEvent("warning", "order and stock") {
			t.Errorf("forced: %v, and no warning", err)
		}
	})
}
