package rpc_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A service can adopt the SDK process by process. A process with the SDK and a colour gets as many
// calls as one without the SDK, from callers with and without the SDK.
func TestAdoptionProcessByProcess(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for mode, discovery := range map[string][]string{
		dubbotest.Interface:   {dubbotest.Interface},
		dubbotest.Application: {dubbotest.Application},
		dubbotest.All:         {dubbotest.Interface, dubbotest.Application},
	} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.registrationMode = mode
			colors := []string{"blue", "green", "blue"}[:soak.Pick(2, 3)]
			seats := make([]*dubbotest.Node, len(colors))
			for i := range seats {
				seats[i] = w.launch(withoutSDK(w.config("seat", "")))
			}
			dubbotest.AwaitListed(t, seats...)
			var callers []*dubbotest.Node
			for _, by := range discovery {
				cfg := w.config("gateway", "", "x.seat")
				cfg.Mode = by
				callers = append(callers, w.launch(withoutSDK(cfg)), w.launch(cfg))
			}
			for _, caller := range callers {
				awaitProviders(t, caller, seats)
			}
			for i, color := range colors {
				seats[i].Stop()
				seats[i] = w.start("seat", color)
				wantEvenCalls(t, callers, seats)
			}
		})
	}
}

// withoutSDK returns the configuration for a process without the SDK.
func withoutSDK(cfg dubbotest.Config) dubbotest.Config {
	cfg.WithoutSDK = true
	return cfg
}

// awaitProviders waits until the caller reaches all providers, and no stopped one.
func awaitProviders(t *testing.T, caller *dubbotest.Node, providers []*dubbotest.Node) {
	t.Helper()
	eventually.NoError(t, "each provider gets calls, and none fails", func() error {
		r := caller.Call("x.seat", "", 10*len(providers), 1)
		if len(r.Errors) > 0 || len(portsOf(r)) != len(providers) {
			return fmt.Errorf("caller by %s, plain=%t: got %+v", caller.Cfg.Mode, caller.Cfg.WithoutSDK, r)
		}
		return nil
	})
}

// wantEvenCalls fails the test if the calls of a caller are distributed less evenly among the
// providers than chance explains.
func wantEvenCalls(t *testing.T, callers, providers []*dubbotest.Node) {
	t.Helper()
	calls := soak.Pick(400, 2000)
	for _, caller := range callers {
		awaitProviders(t, caller, providers)
		got := portsOf(caller.Call("x.seat", "", calls, 2))
		for _, p := range providers {
			if n := got[p.Cfg.Port]; !isWithinRandomVariation(n, calls, len(providers)) {
				t.Errorf("caller by %s, plain=%t: provider plain=%t %s takes %d of %d calls, want about 1 of %d; all: %v",
					caller.Cfg.Mode, caller.Cfg.WithoutSDK, p.Cfg.WithoutSDK, p.Cfg.Color, n, calls, len(providers), got)
			}
		}
	}
}

// isWithinRandomVariation reports whether n of the given calls is plausible for one of the providers if all get an
// equal share. It accepts 6 standard deviations of the binomial distribution to each side, which
// chance exceeds in 2 of a billion samples.
func isWithinRandomVariation(n, calls, providers int) bool {
	p := 1 / float64(providers)
	return math.Abs(float64(n)-float64(calls)*p) <= 6*math.Sqrt(float64(calls)*p*(1-p))
}

// portsOf counts replies by the port of the first callee.
func portsOf(r dubbotest.Result) map[int]int {
	got := map[int]int{}
	for tree, n := range r.Replies {
		if parts := strings.Split(tree, "/"); len(parts) > 2 {
			port, _ := strconv.Atoi(parts[2])
			got[port] += n
		}
	}
	return got
}
