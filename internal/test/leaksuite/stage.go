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
	name   string
	before dubbotest.Held
}

func newStage(t *testing.T, addr string) *testCluster {
	t.Helper()
	s := &testCluster{t: t, rules: rulestest.New(t, addr, rulesGroup), watcher: watch(t, addr, registered, service)}
	node := func(cfg dubbotest.Config) *dubbotest.Node {
		cfg.Registry, cfg.RulesGroup, cfg.Quick = addr, rulesGroup, true
		return dubbotest.Spawn(t, cfg)
	}
	s.rules.Publish(release(splits[0], sdk.Full))
	s.last = sdk.PerColor[int]{Blue: 100, Green: 100}
	provider := dubbotest.Config{App: service, Mode: dubbotest.All, Provide: []string{iface}}
	provider.Color = "blue"
	s.blue = node(provider)
	provider.Color = "green"
	s.green = node(provider)
	s.blue.Ready()
	s.green.Ready()
	rulestest.AwaitProvider(t, addr, iface)
	s.shown(s.last) // wait first: a plain caller that subscribes between the two updates may miss the second one
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		cfg := dubbotest.Config{App: "leak-caller", Mode: mode, Consume: []string{iface}, Retries: 2}
		s.callers = append(s.callers, &caller{Node: node(cfg), name: "with the SDK, " + mode})
		cfg.Plain = true
		s.callers = append(s.callers, &caller{Node: node(cfg), name: "plain, " + mode})
	}
	for _, c := range s.callers {
		c.Ready()
		eventually.NoError(t, c.name+" reaches both", func() error {
			if got := c.Call(iface, "", 20, 4); len(got.Replies) != 2 {
				return fmt.Errorf("got %+v", got)
			}
			return nil
		})
	}
	return s
}

// conns returns the number of connections to the providers.
func (s *testCluster) conns(h dubbotest.Held) int {
	return h.Conns[s.blue.Cfg.Port] + h.Conns[s.green.Cfg.Port]
}

// measure waits until check accepts the resources of each caller, and logs them.
func (s *testCluster) measure(what string, check func(c *caller, now dubbotest.Held) error) {
	s.t.Helper()
	for _, c := range s.callers {
		var now dubbotest.Held
		eventually.NoError(s.t, what+": caller "+c.name+" holds what it may hold", func() error {
			now = c.Held()
			return check(c, now)
		})
		s.t.Logf("%s: caller %s: %d → %d goroutines, %d → %d kB of heap, %d → %d connections to providers", what, c.name,
			c.before.Goroutines, now.Goroutines, c.before.Heap>>10, now.Heap>>10, s.conns(c.before), s.conns(now))
		c.before = now
	}
}
