package plaincallers_test

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestSDKAdoptionInEachRegistrationMode is the long form of the adoption in
// TestPlainCallersFollowRules.
func TestSDKAdoptionInEachRegistrationMode(t *testing.T) {
	if !soak.On() {
		t.Skipf("each mode starts its own Java callers; %s=1 runs them", soak.Env)
	}
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application, dubbotest.All} {
		t.Run(mode, func(t *testing.T) { newProcessGroup(t, mode, 4).migrateProvidersToSDK(t, 1000) })
	}
}

// migrateProvidersToSDK replaces the providers one by one with processes that have the SDK and a
// colour. After each step, all callers with a random load balancer must call all providers equally
// often. With a round-robin balancer, Dubbo calls only one of several instances with weight 0,
// which is the weight that dubbo-go registers.
func (f *processGroup) migrateProvidersToSDK(t *testing.T, calls int) {
	t.Helper()
	callers := slices.DeleteFunc(slices.Clone(f.callers), func(c *caller) bool { return c.balancer != "random" })
	for _, mode := range f.discoveryModes {
		n := dubbotest.Start(t, dubbotest.Config{App: "sdk-caller", Registry: f.server.Addr(), RulesGroup: f.service, Mode: mode, Consume: []string{f.interfaceName}})
		defer n.Kill()
		callers = append(callers, &caller{"with the SDK", mode, "random", goCallFunc(n)})
	}
	all := len(f.providers)
	for step, old := range f.providers {
		// A caller that knows the new process must not know the old one any more.
		old.Stop()
		f.awaitPushedInstances(t, "without the old process", func(byPort map[int]javacaller.PushInstance) bool { return len(byPort) == all-1 })
		f.providers[step] = f.startProvider(t, sdk.Colors[step%2].String())
		f.awaitPushedInstances(t, "with the new process", func(byPort map[int]javacaller.PushInstance) bool { return len(byPort) == all })
		for _, c := range callers {
			eventually.True(t, c.name()+" reaches each provider", func() bool {
				got, failed := c.makeCalls(t, 10*all)
				return failed == 0 && len(got) == all
			})
			counts := f.countCallsByProvider(t, c, calls)
			t.Logf("%d of %d with the SDK: %s: %v", step+1, all, c.name(), counts)
			if slices.ContainsFunc(counts, func(n int) bool { return !isPlausibleCount(n, calls, 1/float64(all)) }) {
				t.Errorf("%s: the providers get %v calls, want equal parts", c.name(), counts)
			}
		}
	}
}
