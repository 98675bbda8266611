package leaksuite

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// caller is a process that sends calls, with the resources that it used at the last measurement.
type caller struct {
	*dubbotest.Node
	name          string
	lastResources dubbotest.Resources
}

func newTestCluster(t *testing.T, addr string) *testCluster {
	t.Helper()
	s := &testCluster{t: t, rules: rulestest.New(t, addr, rulesGroup), watcher: watch(t, addr, providerServiceName, service)}
	node := func(cfg dubbotest.Config) *dubbotest.Node {
		cfg.Registry, cfg.RulesGroup, cfg.SkipStopNotice = addr, rulesGroup, true
		return dubbotest.Spawn(t, cfg)
	}
	s.rules.Publish(activeChannel(shareSequence[0], sdk.Full))
	provider := dubbotest.Config{App: service, Mode: dubbotest.All, Provide: []string{iface}}
	provider.Color = "blue"
	s.blue = node(provider)
	provider.Color = "green"
	s.green = node(provider)
	s.blue.AwaitReady()
	s.green.AwaitReady()
	rulestest.AwaitProvider(t, addr, iface)
	s.awaitWeights(sdk.PerColor[int]{Blue: 100, Green: 100}) // wait first: a plain caller that subscribes between the two updates may miss the second one
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		cfg := dubbotest.Config{App: "leak-caller", Mode: mode, Consume: []string{iface}, Retries: 2}
		s.callers = append(s.callers, &caller{Node: node(cfg), name: "with the SDK, " + mode})
		cfg.WithoutSDK = true
		s.callers = append(s.callers, &caller{Node: node(cfg), name: "plain, " + mode})
	}
	for _, c := range s.callers {
		c.AwaitReady()
		eventually.NoError(t, c.name+" reaches both", func() error {
			if got := c.Call(iface, "", 20, 4); len(got.Replies) != 2 {
				return fmt.Errorf("got %+v", got)
			}
			return nil
		})
	}
	return s
}

// countProviderConns returns the number of connections to the providers.
func (s *testCluster) countProviderConns(h dubbotest.Resources) int {
	return h.Conns[s.blue.Cfg.Port] + h.Conns[s.green.Cfg.Port]
}

// awaitResources waits until check accepts the resources of each caller, and logs them.
func (s *testCluster) awaitResources(what string, check func(c *caller, now dubbotest.Resources) error) {
	s.t.Helper()
	for _, c := range s.callers {
		var now dubbotest.Resources
		eventually.NoError(s.t, what+": caller "+c.name+" stays within its resource limits", func() error {
			now = c.Resources()
			return check(c, now)
		})
		s.t.Logf("%s: caller %s: %d → %d goroutines, %d → %d kB of heap, %d → %d connections to providers", what, c.name,
			c.lastResources.Goroutines, now.Goroutines, c.lastResources.Heap>>10, now.Heap>>10, s.countProviderConns(c.lastResources), s.countProviderConns(now))
		c.lastResources = now
	}
}
