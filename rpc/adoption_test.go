package rpc_test

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// A service can adopt the SDK process by process. A process with the SDK and a colour gets as many
// calls as one without the SDK, from callers with and without the SDK.
func TestAdoptionProcessByProcess(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.mode = mode
			const processes = 3
			seats := make([]*dubbotest.Node, processes)
			for i := range seats {
				seats[i] = w.launch(plain(w.config("seat", "")))
			}
			callers := []*dubbotest.Node{
				w.launch(plain(w.config("gateway", "", "x.seat"))),
				w.start("gateway", "", "x.seat"),
			}
			wantEvenCalls(t, callers, seats, seats[2])
			for i, color := range []string{"blue", "green", "blue"} {
				seats[i].Stop()
				seats[i] = w.start("seat", color)
				wantEvenCalls(t, callers, seats, seats[i])
			}
		})
	}
}

// plain returns the configuration for a process without the SDK.
func plain(cfg dubbotest.Config) dubbotest.Config {
	cfg.Plain = true
	return cfg
}

// wantEvenCalls fails the test if the calls of a caller are distributed less evenly among the
// providers than chance explains. It first waits until the callers know the newest provider.
func wantEvenCalls(t *testing.T, callers, providers []*dubbotest.Node, newest *dubbotest.Node) {
	t.Helper()
	const calls = 300
	for _, caller := range callers {
		eventually.True(t, "the newest provider gets calls, and none fails", func() bool {
			r := caller.Call("x.seat", "", 10*len(providers), 1)
			return len(r.Errors) == 0 && portsOf(r)[newest.Cfg.Port] > 0
		})
		got := portsOf(caller.Call("x.seat", "", calls, 2))
		for _, p := range providers {
			if n := got[p.Cfg.Port]; !isChance(n, calls, len(providers)) {
				t.Errorf("caller plain=%t: provider plain=%t %s takes %d of %d calls, want about 1 of %d; all: %v",
					caller.Cfg.Plain, p.Cfg.Plain, p.Cfg.Color, n, calls, len(providers), got)
			}
		}
	}
}

// isChance reports whether n of the given calls is plausible for one of the providers if all get an
// equal share. It accepts 4.5 standard deviations of the binomial distribution to each side.
func isChance(n, calls, providers int) bool {
	p := 1 / float64(providers)
	return math.Abs(float64(n)-float64(calls)*p) <= 4.5*math.Sqrt(float64(calls)*p*(1-p))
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
