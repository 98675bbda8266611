package world

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Chain is a system of layers, in which a plan is compared with a rolling release.
type Chain struct {
	Layers    int           // services, each of which calls the next one; they replace [Story.Services]
	StartTime time.Duration // that each process of the new code needs in addition
	IsRolling bool          // a rolling release replaces the plan
	Watch     time.Duration // of each layer in a rolling release, while half of it has the new code
}

func (c Chain) services() []string {
	names := []string{allServices[0]}
	for len(names) < c.Layers {
		names = append(names, fmt.Sprint("layer", len(names)+1))
	}
	return names
}

func (c Chain) calleesOf(service string) []string {
	names := c.services()
	next := slices.Index(names, service) + 1 // 0 for the gateway
	return names[next:min(next+1, len(names))]
}

// rollOut restarts one layer after the other in two halves, callees first. It publishes no rules.
func (w *world) rollOut() {
	for _, service := range slices.Backward(w.services()) {
		w.restartWithNewCode(group{service, sdk.Blue})
		time.Sleep(w.Chain.Watch)
		w.restartWithNewCode(group{service, sdk.Green})
	}
	w.reach("completed")
}

// restartWithNewCode blocks until all hosts of a group serve with the new code.
func (w *world) restartWithNewCode(g group) {
	awaitExits(w.ctx, w.install(g, newVersion, nil))
	for _, h := range w.fleet.find(g.String()) {
		for deadline := time.Now().Add(releaseLimit); !h.process.Load().isServing(); time.Sleep(100 * ms) {
			if time.Now().After(deadline) {
				w.judge.breaks(stuck, "%s does not start", h.name)
				return
			}
		}
	}
}
