// Package leaksuite measures the resources that callers still use after many changes of the traffic
// rules. The same suite runs with the devstack and with a real Nacos. The results are in
// integration/plaincallers/README.md.
package leaksuite

import (
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Target is the server under test and the size of the test.
type Target struct {
	Addr    string // host:port; the gRPC port is 1000 higher
	Changes int    // number of changes of the share
	Cycles  int    // how often a colour leaves the registry and returns
}

const (
	service             = "leak-order"
	iface               = "leak.Order"
	providerServiceName = "providers:" + iface + "::"
	rulesGroup          = "BG_LEAKS"

	// warmUpChanges is the number of changes before the first measurement.
	warmUpChanges = 10
	// minChangeInterval is the minimum time between two changes: a client reads a document at most five
	// times per second.
	minChangeInterval = 220 * time.Millisecond
)

// testCluster contains two providers that follow the rules, and all kinds of callers.
type testCluster struct {
	t           *testing.T
	rules       *rulestest.Rules
	watcher     *watcher
	blue, green *dubbotest.Node
	callers     []*caller
	publishedAt time.Time
}

// Run runs the suite.
func Run(t *testing.T, target Target) {
	s := newTestCluster(t, target.Addr)
	s.publishShareChanges(0, warmUpChanges)
	s.awaitResources("begin", func(*caller, dubbotest.Resources) error { return nil })
	s.publishShareChanges(warmUpChanges, target.Changes)
	s.awaitResources(fmt.Sprintf("%d rule changes", target.Changes-warmUpChanges), func(c *caller, now dubbotest.Resources) error {
		return s.checkNoGrowth(c, now, 0)
	})
	for range target.Cycles {
		s.drainAndReopenBlue()
	}
	s.awaitResources(fmt.Sprintf("%d cycles of drain and restore", target.Cycles), func(c *caller, now dubbotest.Resources) error {
		if c.Cfg.WithoutSDK {
			return s.checkNoGrowth(c, now, target.Cycles)
		}
		return s.checkNoGrowth(c, now, 0)
	})
	s.blue.Stop()
	s.green.Stop()
	s.awaitResources("both providers ended", func(_ *caller, now dubbotest.Resources) error {
		if n := s.countProviderConns(now); n > 0 {
			return fmt.Errorf("%d connections to the providers", n)
		}
		return nil
	})
}

// Tolerated growth in addition to the expected one.
const (
	toleratedGoroutineGrowth = 10
	toleratedHeapGrowth      = 2 << 20 // bytes
)

// checkNoGrowth returns an error if a caller uses more resources than before. It allows conns more
// connections, with one goroutine each.
func (s *testCluster) checkNoGrowth(c *caller, now dubbotest.Resources, conns int) error {
	if more := s.countProviderConns(now) - s.countProviderConns(c.lastResources); more > conns {
		return fmt.Errorf("connection leak: %d more connections than before, want at most %d", more, conns)
	}
	if more := now.Goroutines - c.lastResources.Goroutines; more > conns+toleratedGoroutineGrowth {
		return fmt.Errorf("goroutine leak: %d more goroutines than before, want at most %d", more, conns+toleratedGoroutineGrowth)
	}
	if now.Heap > c.lastResources.Heap+toleratedHeapGrowth {
		return fmt.Errorf("memory leak: %d more bytes of heap than before, want at most %d", now.Heap-c.lastResources.Heap, toleratedHeapGrowth)
	}
	return nil
}

// shareSequence are published in turn. Each changes at least one weight.
var shareSequence = []sdk.PerColor[int]{{Blue: 1, Green: 1}, {Blue: 1, Green: 2}, {Blue: 2, Green: 1}, {Blue: 1, Green: 4}, {Blue: 4, Green: 1}}

// publishShareChanges publishes the changes number from to to-1.
func (s *testCluster) publishShareChanges(from, to int) {
	s.t.Helper()
	for i := from; i < to; i++ {
		split := shareSequence[(i+1)%len(shareSequence)]
		most := max(split.Blue, split.Green)
		weights := sdk.PerColor[int]{Blue: 100 * split.Blue / most, Green: 100 * split.Green / most}
		s.publish(split, sdk.Full, weights)
	}
}

// drainAndReopenBlue removes blue from the registry and registers it again.
func (s *testCluster) drainAndReopenBlue() {
	s.t.Helper()
	s.publish(sdk.PerColor[int]{Green: 1}, sdk.Out, sdk.PerColor[int]{Green: 100})
	s.publish(sdk.PerColor[int]{Green: 1}, sdk.Registered, sdk.PerColor[int]{Blue: 1, Green: 100})
}

// activeChannel returns the channel with blue at a stage and green in service.
func activeChannel(share sdk.PerColor[int], blue sdk.Stage) *sdk.Channel {
	return rulestest.Active("release", service, share, sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full})
}

// publish publishes rules and waits until subscribers receive the resulting weights. An instance
// with weight 0 must not be visible.
func (s *testCluster) publish(share sdk.PerColor[int], blue sdk.Stage, weights sdk.PerColor[int]) {
	s.t.Helper()
	<-time.After(time.Until(s.publishedAt.Add(minChangeInterval)))
	s.publishedAt = time.Now()
	s.rules.Publish(activeChannel(share, blue))
	s.awaitWeights(weights)
}

// awaitWeights waits until subscribers receive these weights, under both service names.
func (s *testCluster) awaitWeights(weights sdk.PerColor[int]) {
	s.t.Helper()
	for _, name := range []string{providerServiceName, service} {
		eventually.True(s.t, fmt.Sprintf("%s is shown with %+v", name, weights), func() bool {
			return s.watcher.weight(name, s.blue.Cfg.Port) == weights.Blue && s.watcher.weight(name, s.green.Cfg.Port) == weights.Green
		})
	}
}
