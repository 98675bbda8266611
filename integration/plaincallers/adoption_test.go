package plaincallers_test

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// adoptionGroup contains no rules. In rulesGroup, other tests start releases.
const adoptionGroup = "BG_PLAIN_ADOPTION"

// adoption replaces one of two plain providers with a process that has the SDK and a colour. While
// no channel is active, all callers with a random load balancer must still call both providers
// equally often. With a round-robin balancer, Dubbo calls only one of several instances with weight
// 0, which is the weight that dubbo-go registers. At the end, a new plain provider replaces the
// process; adoption returns it.
func (f *fleet) adoption(t *testing.T, replaced, neighbour *dubbotest.Node) *dubbotest.Node {
	t.Helper()
	callers := append(slices.Clip(f.callers), f.withSDK(t)...)
	replaced.Stop()
	adopted := dubbotest.Start(t, dubbotest.Config{
		App: service, Color: "blue", Registry: f.server.Addr(), RulesGroup: adoptionGroup, Mode: dubbotest.All, Provide: []string{iface}, Quick: true,
	})
	f.awaitOnly(t, adopted, neighbour)
	for _, c := range callers {
		if c.balancer != "random" {
			continue
		}
		eventually.True(t, c.name()+" calls a process with the SDK as often as its neighbour", func() bool {
			got, failed := c.call(t, sample)
			part := float64(got[adopted.Cfg.Port]) / sample
			t.Logf("%s: %.3f of the calls go to the process with the SDK, %d failed", c.name(), part, failed)
			return failed == 0 && near(part, 0.5)
		})
	}
	adopted.Stop()
	next := plainProvider(t, f.server)
	waitListed(t, f.server, next)
	f.awaitOnly(t, next, neighbour)
	return next
}

// withSDK starts a caller with the SDK for each mode of discovery.
func (f *fleet) withSDK(t *testing.T) (callers []*caller) {
	t.Helper()
	for _, mode := range modes {
		n := dubbotest.Start(t, dubbotest.Config{App: "sdk-caller", Registry: f.server.Addr(), RulesGroup: adoptionGroup, Mode: mode, Consume: []string{iface}})
		callers = append(callers, &caller{"with the SDK", mode, balancers[0], goCalls(n)})
	}
	return callers
}

// awaitOnly waits until callers receive exactly these two providers.
func (f *fleet) awaitOnly(t *testing.T, first, second *dubbotest.Node) {
	t.Helper()
	f.pushed(t, "the two providers", func(byPort map[int]javacaller.PushInstance) bool {
		_, one := byPort[first.Cfg.Port]
		_, other := byPort[second.Cfg.Port]
		return len(byPort) == 2 && one && other
	})
}
