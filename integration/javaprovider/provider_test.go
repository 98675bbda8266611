package javaprovider_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// sample is the number of calls of a caller that a test evaluates. At 1:9, four standard deviations
// of the share are 8 percentage points.
const sample = 200

// fewCalls is enough to reach both colours at 1:1.
const fewCalls = 30

// TestJavaServiceInARelease tests a Java service that is neutral, and then the same service with
// registry/guard. It is a single test, because each start of a Java process takes seconds.
func TestJavaServiceInARelease(t *testing.T) {
	s := newTestCluster(t)
	began := time.Now()
	s.eachReachesBoth(t, "before")
	s.registersAs(t)
	t.Run("not declared", func(t *testing.T) { s.notDeclared(t) })
	t.Run("declared neutral", func(t *testing.T) { s.declaredNeutral(t) })
	t.Run("guarded", func(t *testing.T) { s.guarded(t) })
	t.Logf("%.0f s without the start", time.Since(began).Seconds())
}

// registersAs checks that the provider's parameters are metadata of its instance in interface mode,
// and missing in application mode.
func (s *testCluster) registersAs(t *testing.T) {
	t.Helper()
	for name, want := range map[string]map[int]string{byIface: {bluePort: "blue", greenPort: "green"}, stock: {bluePort: "", greenPort: ""}} {
		list, err := s.server.AdminList(t.Context(), group, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, i := range list {
			if zone, of := want[i.Port]; !of || i.Metadata["zone"] != zone || i.Metadata["weight"] != "" || i.Weight != 1 {
				t.Errorf("%s: %d has weight %g and metadata %v, want zone %q and no weight", name, i.Port, i.Weight, i.Metadata, zone)
			}
		}
	}
}

// notDeclared checks that an active channel cannot contain the service. The error must name its
// instances and the callers that see them.
func (s *testCluster) notDeclared(t *testing.T) {
	eventually.True(t, "the callers report both instances", func() bool {
		for _, c := range s.callers {
			if c.sdk != nil && len(c.sdk.State().Uncoloured) != 2 {
				return false
			}
		}
		return true
	})
	_, err := s.store.Activate(t.Context(), channel, sdk.Release{ID: "r1", Stable: sdk.Green})
	refused, ok := errors.AsType[*store.RuleError](err)
	if !ok || refused.Rule != store.Order {
		t.Fatalf("activate: %v, want it refused", err)
	}
	t.Log(err)
	for _, word := range []string{
		"without a colour", stock + "/neutral", "seen by", fmt.Sprint("127.0.0.1:", bluePort), fmt.Sprint("127.0.0.1:", greenPort),
	} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q does not say %q", err, word)
		}
	}
}

// declaredNeutral releases with --allow-neutral and without a minimum number of processes for the
// Java service. The release must work through order. The Java service serves both colours all the
// time.
func (s *testCluster) declaredNeutral(t *testing.T) {
	control := s.store.With(store.WithNeutral(true), store.WithReplicas(map[string]int{stock: 0}))
	s.must(t)(control.Activate(t.Context(), channel, sdk.Release{ID: "r1", Stable: sdk.Green}))
	if !s.said("warning", stock+"/neutral", "uncoloured") {
		t.Error("no warning")
	}
	s.drain(t, control)
	s.overOrder(t, sdk.PerColor[bool]{Green: true}, sdk.Both(true))
	s.eachReachesBoth(t, "while blue is drained")
	s.back(t, control)
}

// guarded checks that both colours follow the rules for all kinds of callers.
func (s *testCluster) guarded(t *testing.T) {
	g := s.guard(t)
	eventually.True(t, "the guard has coloured both names", func() bool {
		return s.all(t, func(i instance) bool { return i.Metadata["bg.color"] != "" })
	})
	eventually.True(t, "the callers see nobody without a colour", func() bool {
		for _, c := range s.callers {
			if c.sdk != nil && len(c.sdk.State().Uncoloured) > 0 {
				return false
			}
		}
		return true
	})
	eventually.True(t, "control has heard of the colours", func() bool {
		_, err := s.store.Activate(t.Context(), channel, sdk.Release{ID: "r2", Stable: sdk.Green})
		if _, refused := errors.AsType[*store.RuleError](err); !refused && err != nil {
			t.Fatal(err)
		}
		return err == nil
	})
	s.eachReachesBoth(t, "guarded")
	s.must(t)(s.store.Share(t.Context(), channel, sdk.PerColor[int]{Blue: 1, Green: 9}))
	for _, c := range s.callers {
		eventually.True(t, c.name+" follows 1:9", func() bool {
			by := c.sample(t, sample)
			ok := near(by.Blue, 0.1)
			if ok {
				t.Logf("1:9: %s: %d of %d calls on blue", c.name, by.Blue, sample)
			}
			return ok
		})
	}
	s.drain(t, s.store)
	for _, c := range s.callers {
		eventually.True(t, c.name+" leaves blue", func() bool { return c.sample(t, sample).Blue == 0 })
		if by := c.sample(t, sample); by.Blue > 0 {
			t.Errorf("drained: %s made %d calls to blue, want none", c.name, by.Blue)
		}
	}
	s.overOrder(t, sdk.PerColor[bool]{Green: true}, sdk.PerColor[bool]{Green: true})
	s.back(t, s.store)
	s.eachReachesBoth(t, "in the end")
	g.Stop(10 * time.Second)
	s.release(t)
}

// drain closes blue and checks that the certificate reports it as drained.
func (s *testCluster) drain(t *testing.T, control *store.Store) {
	t.Helper()
	certificate, err := control.Close(t.Context(), channel, sdk.Blue)
	if err != nil || !certificate.Drained {
		t.Fatalf("close: %+v, %v, want it drained", certificate, err)
	}
}

// back opens blue and ends the release.
func (s *testCluster) back(t *testing.T, control *store.Store) {
	t.Helper()
	s.must(t)(control.Open(t.Context(), channel, sdk.Blue))
	s.must(t)(control.Share(t.Context(), channel, sdk.Both(1)))
	s.must(t)(control.Promote(t.Context(), channel, sdk.Blue))
	s.must(t)(control.Finish(t.Context(), channel))
}

func (s *testCluster) must(t *testing.T) func(_ any, err error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// eachReachesBoth waits until every caller has received answers from both colours.
func (s *testCluster) eachReachesBoth(t *testing.T, when string) {
	t.Helper()
	for _, c := range s.callers {
		eventually.True(t, c.name+" reaches both, "+when, func() bool {
			by := c.sample(t, fewCalls)
			return by.Blue > 0 && by.Green > 0
		})
	}
}

// overOrder makes calls to order, which calls the Java service. It checks which colours of the two
// services answer.
func (s *testCluster) overOrder(t *testing.T, wantOrder, wantStock sdk.PerColor[bool]) {
	t.Helper()
	for _, c := range s.callers {
		if c.sdk == nil {
			continue
		}
		r := c.sdk.Call(orderIface, stockIface, fewCalls, 2)
		if len(r.Errors) > 0 {
			t.Errorf("%s over order: %v", c.name, r.Errors)
		}
		for what, want := range map[string]sdk.PerColor[bool]{order: wantOrder, stock: wantStock} {
			by := answered(what, r.Replies)
			if got := (sdk.PerColor[bool]{Blue: by.Blue > 0, Green: by.Green > 0}); got != want {
				t.Errorf("%s over order: %s was reached as %+v, want %+v", c.name, what, by, want)
			}
		}
	}
}

// sample makes calls and checks that none fails.
func (c *caller) sample(t *testing.T, calls int) sdk.PerColor[int] {
	t.Helper()
	replies, failed := c.call(calls)
	if failed > 0 {
		t.Errorf("%s: %d of %d calls failed", c.name, failed, calls)
	}
	return answered(stock, replies)
}

func near(n int, p float64) bool {
	return math.Abs(float64(n)-p*sample) <= 4*math.Sqrt(p*(1-p)*sample)
}

// release stops the control of the Java service and checks that its registrations contain no
// changes by registry/guard any more.
func (s *testCluster) release(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	g := s.command(t, "registry", "guard", stock, "--release", "--wait", "0s", "--record", byIface, "--record", stock)
	select {
	case <-g.Done():
	case <-ctx.Done():
		t.Fatal("the command does not end")
	}
	if err := g.Err(); err != nil {
		t.Fatalf("release: %v\n%s", err, g.Tail(10))
	}
	eventually.True(t, "nothing of the guard is left", func() bool {
		return s.all(t, func(i instance) bool {
			return i.Enabled && i.Weight == 1 && i.Metadata["bg.color"] == "" && i.Metadata[guard.KeyGuard] == "" && i.Metadata["weight"] == ""
		})
	})
}
