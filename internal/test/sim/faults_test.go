package sim

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/store"
)

// inventory answers as an orchestrator does: it knows every process that runs, also one that is cut off.
func (w *simulation) inventory(context.Context) (store.Inventory, error) {
	alive := map[string][]string{}
	for _, p := range w.living() {
		alive[p.id.Service] = append(alive[p.id.Service], p.id.Host)
	}
	return store.Inventory{Alive: alive}, nil
}

// closeLateCutOff starts a gateway after the orchestrator's first answer, and disconnects it between
// two steps. Control must not count it as dead.
func (w *simulation) closeLateCutOff() {
	w.store = w.store.With(store.WithInventory(w.inventory))
	w.activate()
	gateway := w.start(spec{service: "gateway", n: 3})
	w.wait(200)
	w.must(w.store.TrackProcesses(w.ctx, channelName))
	gateway.cutOff()
	w.wait(40)
	w.closeHeld(gateway)
}
