package javaprovider_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// sampleSize is the number of calls of a caller that a test evaluates. At 1:9, four standard deviations
// of the share are 8 percentage points.
const sampleSize = 200

// smallSampleSize is enough to reach both colours at 1:1.
const smallSampleSize = 30

// TestJavaServiceInARelease tests a Java service that is neutral, and then the same service with
// internal/registry/guard. It is a single test, because each start of a Java process takes seconds.
func TestJavaServiceInARelease(t *testing.T) {
	s := newTestCluster(t)
	began := time.Now()
	s.awaitCallersReachBothColors(t, "before")
	s.checkRegisteredMetadata(t)
	t.Run("not declared", func(t *testing.T) { s.testUncoloredServiceIsRejected(t) })
	t.Run("declared neutral", func(t *testing.T) { s.testNeutralServiceIsAllowed(t) })
	t.Run("guarded", func(t *testing.T) { s.testGuardedServiceFollowsRules(t) })
	t.Logf("%.0f s without the start", time.Since(began).Seconds())
}

// checkRegisteredMetadata checks that the provider's parameters are metadata of its instance in
// interface mode, and missing in application mode.
func (s *testCluster) checkRegisteredMetadata(t *testing.T) {
	t.Helper()
	for name, want := range map[string]map[int]string{stockInterfaceRecord: {bluePort: "blue", greenPort: "green"}, stockService: {bluePort: "", greenPort: ""}} {
		list, err := s.server.AdminList(t.Context(), registryGroup, name)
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

// testUncoloredServiceIsRejected checks that an active channel cannot contain the service. The
// error must name its instances and the callers that see them.
func (s *testCluster) testUncoloredServiceIsRejected(t *testing.T) {
	eventually.True(t, "the callers report both instances", func() bool {
		for _, c := range s.callers {
			if c.sdkProcess != nil && len(c.sdkProcess.State().Uncoloured) != 2 {
				return false
			}
		}
		return true
	})
	_, err := s.store.Activate(t.Context(), channelName, sdk.Release{ID: "r1", Stable: sdk.Green})
	refused, ok := errors.AsType[*transition.RuleError](err)
	if !ok || refused.Rule != transition.RuleStepOrder {
		t.Fatalf("activate: %v, want it refused", err)
	}
	t.Log(err)
	for _, word := range []string{
		"without a colour", stockService + "/neutral", "reported by process", fmt.Sprint("127.0.0.1:", bluePort), fmt.Sprint("127.0.0.1:", greenPort),
	} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q does not say %q", err, word)
		}
	}
}

// testNeutralServiceIsAllowed releases with --allow-neutral and without a minimum number of
// processes for the Java service. The release must work through order. The Java service serves both
// colours all the time.
func (s *testCluster) testNeutralServiceIsAllowed(t *testing.T) {
	control := s.store.With(store.WithNeutral(true), store.WithReplicas(map[string]int{stockService: 0}))
	s.failOnError(t)(control.Activate(t.Context(), channelName, sdk.Release{ID: "r1", Stable: sdk.Green}))
	if !s.hasEventWithWords("warning", stockService+"/neutral", "uncoloured") {
		t.Error("no warning")
	}
	s.drainBlue(t, control)
	s.checkCallsViaOrderService(t, sdk.PerColor[bool]{Green: true}, sdk.Both(true))
	s.awaitCallersReachBothColors(t, "while blue is drained")
	s.reopenBlueAndFinish(t, control)
}

// testGuardedServiceFollowsRules checks that both colours follow the rules for all kinds of callers.
func (s *testCluster) testGuardedServiceFollowsRules(t *testing.T) {
	g := s.startGuard(t)
	eventually.True(t, "the guard has coloured both names", func() bool {
		return s.allInstancesMatch(t, func(i instance) bool { return i.Metadata["bg.color"] != "" })
	})
	eventually.True(t, "the callers see nobody without a colour", func() bool {
		for _, c := range s.callers {
			if c.sdkProcess != nil && len(c.sdkProcess.State().Uncoloured) > 0 {
				return false
			}
		}
		return true
	})
	eventually.True(t, "control has heard of the colours", func() bool {
		_, err := s.store.Activate(t.Context(), channelName, sdk.Release{ID: "r2", Stable: sdk.Green})
		if _, refused := errors.AsType[*transition.RuleError](err); !refused && err != nil {
			t.Fatal(err)
		}
		return err == nil
	})
	s.awaitCallersReachBothColors(t, "guarded")
	s.failOnError(t)(s.store.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: 1, Green: 9}))
	for _, c := range s.callers {
		eventually.True(t, c.name+" follows 1:9", func() bool {
			by := c.sampleRepliesByColor(t, sampleSize)
			ok := isNearFraction(by.Blue, 0.1)
			if ok {
				t.Logf("1:9: %s: %d of %d calls on blue", c.name, by.Blue, sampleSize)
			}
			return ok
		})
	}
	s.drainBlue(t, s.store)
	for _, c := range s.callers {
		eventually.True(t, c.name+" leaves blue", func() bool { return c.sampleRepliesByColor(t, sampleSize).Blue == 0 })
		if by := c.sampleRepliesByColor(t, sampleSize); by.Blue > 0 {
			t.Errorf("drained: %s made %d calls to blue, want none", c.name, by.Blue)
		}
	}
	s.checkCallsViaOrderService(t, sdk.PerColor[bool]{Green: true}, sdk.PerColor[bool]{Green: true})
	s.reopenBlueAndFinish(t, s.store)
	s.awaitCallersReachBothColors(t, "in the end")
	g.Stop(10 * time.Second)
	s.releaseGuardedInstances(t)
}

// drainBlue closes blue and checks that the certificate reports it as drained.
func (s *testCluster) drainBlue(t *testing.T, control *store.Store) {
	t.Helper()
	certificate, err := control.Close(t.Context(), channelName, sdk.Blue)
	if err != nil || !certificate.Drained {
		t.Fatalf("close: %+v, %v, want it drained", certificate, err)
	}
}

// reopenBlueAndFinish opens blue and ends the release.
func (s *testCluster) reopenBlueAndFinish(t *testing.T, control *store.Store) {
	t.Helper()
	s.failOnError(t)(control.Open(t.Context(), channelName, sdk.Blue))
	s.failOnError(t)(control.Share(t.Context(), channelName, sdk.Both(1)))
	s.failOnError(t)(control.Promote(t.Context(), channelName, sdk.Blue))
	s.failOnError(t)(control.Finish(t.Context(), channelName))
}

func (s *testCluster) failOnError(t *testing.T) func(_ any, err error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// awaitCallersReachBothColors waits until every caller has received answers from both colours.
func (s *testCluster) awaitCallersReachBothColors(t *testing.T, when string) {
	t.Helper()
	for _, c := range s.callers {
		eventually.True(t, c.name+" reaches both, "+when, func() bool {
			by := c.sampleRepliesByColor(t, smallSampleSize)
			return by.Blue > 0 && by.Green > 0
		})
	}
}

// checkCallsViaOrderService makes calls to order, which calls the Java service. It checks which
// colours of the two services answer.
func (s *testCluster) checkCallsViaOrderService(t *testing.T, wantOrder, wantStock sdk.PerColor[bool]) {
	t.Helper()
	for _, c := range s.callers {
		if c.sdkProcess == nil {
			continue
		}
		r := c.sdkProcess.Call(orderInterface, stockInterface, smallSampleSize, 2)
		if len(r.Errors) > 0 {
			t.Errorf("%s over order: %v", c.name, r.Errors)
		}
		for what, want := range map[string]sdk.PerColor[bool]{orderService: wantOrder, stockService: wantStock} {
			by := countRepliesByColor(what, r.Replies)
			if got := (sdk.PerColor[bool]{Blue: by.Blue > 0, Green: by.Green > 0}); got != want {
				t.Errorf("%s over order: %s was reached as %+v, want %+v", c.name, what, by, want)
			}
		}
	}
}

// sampleRepliesByColor makes calls and checks that none fails.
func (c *caller) sampleRepliesByColor(t *testing.T, calls int) sdk.PerColor[int] {
	t.Helper()
	replies, failed := c.makeCalls(calls)
	if failed > 0 {
		t.Errorf("%s: %d of %d calls failed", c.name, failed, calls)
	}
	return countRepliesByColor(stockService, replies)
}

func isNearFraction(n int, p float64) bool {
	return math.Abs(float64(n)-p*sampleSize) <= 4*math.Sqrt(p*(1-p)*sampleSize)
}

// releaseGuardedInstances stops the control of the Java service and checks that its registrations
// contain no changes by internal/registry/guard any more.
func (s *testCluster) releaseGuardedInstances(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	g := s.startCommand(t, "registry", "guard", stockService, "--release", "--wait", "0s", "--record", stockInterfaceRecord, "--record", stockService)
	select {
	case <-g.Done():
	case <-ctx.Done():
		t.Fatal("the command does not end")
	}
	if err := g.Err(); err != nil {
		t.Fatalf("release: %v\n%s", err, g.Tail(10))
	}
	eventually.True(t, "nothing of the guard is left", func() bool {
		return s.allInstancesMatch(t, func(i instance) bool {
			return i.Enabled && i.Weight == 1 && i.Metadata["bg.color"] == "" && i.Metadata[guard.KeyGuard] == "" && i.Metadata["weight"] == ""
		})
	})
}
