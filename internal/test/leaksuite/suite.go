// Package leaksuite measures the resources that callers still use after many changes of the traffic
// rules. The same suite runs with the devstack and with a real Nacos. The results are in
// docs/performance.md.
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
	service    = "leak-order"
	iface      = "leak.Order"
	registered = "providers:" + iface + "::"
	rulesGroup = "BG_LEAKS"

	// warmUp is the number of changes before the first measurement.
	warmUp = 10
	// pace is the minimum time between two changes: nacos-sdk-go reads a document at most five
	// times per second.
	pace = 220 * time.Millisecond
)

// testCluster contains two providers that follow the rules, and all kinds of callers.
type testCluster struct {
	t           *testing.T
	rules       *rulestest.Rules
	watcher     *watcher
	blue, green *dubbotest.Node
	callers     []*caller
	last        sdk.PerColor[int] // last published weights
	published   time.Time
}

// Run runs the suite.
func Run(t *testing.T, target Target) {
	s := newStage(t, target.Addr)
	s.shares(0, warmUp)
	s.measure("begin", func(*caller, dubbotest.Held) error { return nil })
	written := s.shares(warmUp, target.Changes)
	what := fmt.Sprintf("%d changes, %d times a provider got another weight", target.Changes-warmUp, written)
	s.measure(what, func(c *caller, now dubbotest.Held) error {
		if c.Cfg.Plain {
			return s.grown(c, now, written)
		}
		return s.flat(c, now, 0)
	})
	for range target.Cycles {
		s.cycle()
	}
	s.measure(fmt.Sprintf("%d times out and back", target.Cycles), func(c *caller, now dubbotest.Held) error {
		if c.Cfg.Plain {
			return s.flat(c, now, target.Cycles)
		}
		return s.flat(c, now, 0)
	})
	s.blue.Stop()
	s.green.Stop()
	s.measure("both providers ended", func(_ *caller, now dubbotest.Held) error {
		if n := s.conns(now); n > 0 {
			return fmt.Errorf("%d connections to them", n)
		}
		return nil
	})
}

// Tolerated growth in addition to the expected one.
const (
	spareGoroutines = 10
	spareHeap       = 2 << 20 // bytes
)

// flat returns an error if a caller uses more resources than before. It allows conns more
// connections, with one goroutine each.
func (s *testCluster) flat(c *caller, now dubbotest.Held, conns int) error {
	if more := s.conns(now) - s.conns(c.before); more > conns {
		return fmt.Errorf("%d connections more than before, want at most %d", more, conns)
	}
	if more := now.Goroutines - c.before.Goroutines; more > conns+spareGoroutines {
		return fmt.Errorf("%d goroutines more than before, want at most %d", more, conns+spareGoroutines)
	}
	if now.Heap > c.before.Heap+spareHeap {
		return fmt.Errorf("%d bytes of heap more than before, want at most %d", now.Heap-c.before.Heap, spareHeap)
	}
	return nil
}

// grown returns an error if the connections of a plain caller differ from docs/performance.md: it
// keeps one more connection for each new weight of a provider.
func (s *testCluster) grown(c *caller, now dubbotest.Held, written int) error {
	more := s.conns(now) - s.conns(c.before)
	if c.before.Conns == nil || more >= written*9/10 && more <= written*11/10 {
		return nil
	}
	return fmt.Errorf("%d connections more than before, want about %d: if dubbo-go closes them now, docs/performance.md has to say so", more, written)
}

// splits are published in turn. Each changes at least one weight.
var splits = []sdk.PerColor[int]{{Blue: 1, Green: 1}, {Blue: 1, Green: 2}, {Blue: 2, Green: 1}, {Blue: 1, Green: 4}, {Blue: 4, Green: 1}}

// shares publishes the changes number from to to-1. It returns how often the weight of a provider
// has changed.
func (s *testCluster) shares(from, to int) (written int) {
	s.t.Helper()
	for i := from; i < to; i++ {
		split := splits[(i+1)%len(splits)]
		most := max(split.Blue, split.Green)
		weights := sdk.PerColor[int]{Blue: 100 * split.Blue / most, Green: 100 * split.Green / most}
		written += changed(weights.Blue, s.last.Blue) + changed(weights.Green, s.last.Green)
		s.publish(split, sdk.Full, weights)
	}
	return written
}

func changed(a, b int) int {
	if a != b {
		return 1
	}
	return 0
}

// cycle removes blue from the registry and registers it again.
func (s *testCluster) cycle() {
	s.t.Helper()
	s.publish(sdk.PerColor[int]{Green: 1}, sdk.Out, sdk.PerColor[int]{Green: 100})
	s.publish(sdk.PerColor[int]{Green: 1}, sdk.Registered, sdk.PerColor[int]{Blue: 1, Green: 100})
}

// release returns the channel with blue at a stage and green in service.
func release(share sdk.PerColor[int], blue sdk.Stage) *sdk.Channel {
	return rulestest.Active("release", service, share, sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full})
}

// publish publishes rules and waits until subscribers receive the resulting weights. An instance
// with weight 0 must not be visible.
func (s *testCluster) publish(share sdk.PerColor[int], blue sdk.Stage, weights sdk.PerColor[int]) {
	s.t.Helper()
	<-time.After(time.Until(s.published.Add(pace)))
	s.published = time.Now()
	s.rules.Publish(release(share, blue))
	s.last = weights
	s.shown(weights)
}

// shown waits until subscribers receive these weights, under both service names.
func (s *testCluster) shown(weights sdk.PerColor[int]) {
	s.t.Helper()
	for _, name := range []string{registered, service} {
		eventually.True(s.t, fmt.Sprintf("%s is shown with %+v", name, weights), func() bool {
			return s.watcher.weight(name, s.blue.Cfg.Port) == weights.Blue && s.watcher.weight(name, s.green.Cfg.Port) == weights.Green
		})
	}
}
