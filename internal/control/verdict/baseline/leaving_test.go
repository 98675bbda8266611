package baseline

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// serveImpatient sends requests of which a part is cancelled, and returns how many were.
func (s *shop) serveImpatient(seconds int, part float64, isGRPC, isBlamed bool) (left int64) {
	for range seconds {
		s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
			gateway := s.RandomProcess("gateway", sdk.Neutral)
			gateway.Count(outcome.Entry, "", c, seed, false, time.Millisecond)
			if s.Rand.Float64() >= part {
				gateway.Count(outcome.Attempt, "order", c, seed, false, 0)
				return
			}
			key := outcome.Key{Kind: outcome.Attempt, Color: outcome.Color(c), Name: "order"}
			gateway.Counts().CountCanceledAttempt(&outcome.Request{Key: key, Seed: seed, HasFailed: !isGRPC}, isBlamed)
			if isBlamed {
				gateway.Counts().CountLeft(key.Color, seed)
				left++
			}
		})
		s.tally = s.tally.Add(s.counts())
	}
	return left
}

func TestCanceledCallsAreHarmOnlyIfTheBaselineHasCountedThemAlike(t *testing.T) {
	for name, c := range map[string]struct {
		before                                 float64
		isGRPC, isHedge, lacksDelivery, isHarm bool
		expect                                 []string
	}{
		"calls hang":             {isHarm: true},
		"calls hang behind gRPC": {isGRPC: true, isHarm: true},
		"more hedges":            {isHedge: true},
		"a declared longer poll": {expect: []string{"order Canceled"}},
		"clients as impatient":   {before: 0.3, isGRPC: true},
		// A baseline that was stored before 0.9.0 has the cancelled calls of HTTP as failures, and those of gRPC as successes.
		"an old baseline of gRPC": {isGRPC: true, lacksDelivery: true},
		"an old baseline of HTTP": {lacksDelivery: true, isHarm: true},
	} {
		s := newShop(1)
		s.serveImpatient(25, c.before, c.isGRPC, true)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		if c.lacksDelivery {
			usual = storedWithout(t, usual, "delivery")
		}
		s.serveImpatient(40, 0.3, c.isGRPC, !c.isHedge)
		if h := s.counts().Compare(sdk.Green, usual, &plan.Health{Expect: c.expect}); (h != nil) != c.isHarm {
			t.Errorf("%s: got %v, want harm: %t", name, h, c.isHarm)
		}
	}
}

func TestCanceledCallsToUnchangedCodeAreNoHarm(t *testing.T) {
	both := []string{"order", "payment"}
	for name, c := range map[string]struct {
		unchanged                                   []string
		failsIfCanceled, failsOthers, leave, isHarm bool
	}{
		"a faster caller":           {unchanged: both},
		"it answers with an error":  {unchanged: both, failsIfCanceled: true},
		"the service has changed":   {unchanged: []string{"payment"}, isHarm: true},
		"its callee has changed":    {unchanged: []string{"order"}, isHarm: true},
		"it also fails other calls": {unchanged: both, failsOthers: true, isHarm: true},
		"clients leave":             {unchanged: both, leave: true, isHarm: true},
	} {
		s := newShop(1)
		serve := func(seconds int, part float64) {
			for range seconds {
				s.SimulateSecond(100, func(color sdk.Color, seed uint32) {
					gateway, order := s.RandomProcess("gateway", sdk.Neutral), s.RandomProcess("order", color)
					isCanceled := s.Rand.Float64() < part
					hasFailed := !isCanceled && c.failsOthers && s.Rand.Float64() < part
					gateway.Count(outcome.Entry, "", color, seed, false, time.Millisecond)
					order.Count(outcome.Attempt, "payment", color, seed, false, 0)
					order.Count(outcome.Call, "Place", color, seed, hasFailed || isCanceled && c.failsIfCanceled, time.Millisecond)
					if !isCanceled {
						gateway.Count(outcome.Attempt, "order", color, seed, hasFailed, 0)
						return
					}
					key := outcome.Key{Kind: outcome.Attempt, Color: outcome.Color(color), Name: "order"}
					gateway.Counts().CountCanceledAttempt(&outcome.Request{Key: key, Seed: seed, HasFailed: true}, true)
					if c.leave {
						gateway.Counts().CountLeft(key.Color, seed)
					}
				})
			}
		}
		serve(25, 0)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		serve(40, 0.3)
		if h := s.counts().ExcuseCancellations(c.unchanged, usual, nil).Compare(sdk.Green, usual, nil); (h != nil) != c.isHarm {
			t.Errorf("%s: got %v, want harm: %t", name, h, c.isHarm)
		}
	}
}

func TestRecountIncludesTheClientsThatLeft(t *testing.T) {
	s := newShop(1)
	s.serveImpatient(12, 1, true, true)
	early := s.counts().Sample(time.Time{}, sdk.Green)
	s.serveImpatient(12, 1, true, true)
	if got := early.Recount(s.counts(), time.Time{}, s.Now).Users(); got.Ended <= early.Users().Ended || got.Left != got.Ended {
		t.Errorf("all clients leave: got %d of %d after the recount, and %d requests before", got.Left, got.Ended, early.Users().Ended)
	}
}

func TestAnswersThatAreCutMidwayAreNoHarm(t *testing.T) {
	for kind, isHarm := range map[outcome.Kind]bool{outcome.Call.Cut(): true, outcome.Call.Midway(): false} {
		s := newShop(1)
		serve := func(seconds int, part float64) {
			for range seconds {
				s.SimulateSecond(100, func(c sdk.Color, seed uint32) {
					if order := s.RandomProcess("order", c); s.Rand.Float64() < part {
						order.Count(kind, "", c, seed, true, 0)
					} else {
						order.Count(outcome.Call, "", c, seed, false, time.Millisecond)
					}
				})
			}
		}
		serve(25, 0)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		serve(40, 0.2)
		if h := s.counts().Compare(sdk.Green, usual, nil); (h != nil) != isHarm {
			t.Errorf("kind %d: got %v, want harm: %t", kind, h, isHarm)
		}
	}
}

func TestTallyTellsOfClientsThatLeaveMoreOften(t *testing.T) {
	for before, isTold := range map[float64]bool{0: true, 0.3: false} {
		s := newShop(1)
		left := s.serveImpatient(25, before, true, true)
		usual := s.counts().Sample(time.Time{}, sdk.Green)
		left += s.serveImpatient(40, 0.1, true, true)
		s.serveImpatient(20, 0, true, true)
		want := fmt.Sprintf("0 of %d requests failed in the release (estimated), and 0 of %d in the baseline", s.tally.Ended, usual.Users().Ended)
		if isTold {
			want += fmt.Sprintf("; %d of %d clients left before the answer, 0 of %d before the release", left, s.tally.Ended, usual.Users().Ended)
		}
		if got := s.tally.Message(usual).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
