package sim

import (
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// brakeConfig returns configs in which the operator begins to work while gateways keep requests from blue.
func brakeConfig(work func(*simulation)) func(seed uint64) config {
	return func(seed uint64) config {
		c := bothFullConfig(seed, func(w *simulation) {
			w.store = w.store.With(store.WithCourse(store.Course{Trial: sdk.Blue, IsWaived: func(string, sdk.Color) bool { return false }}))
			_, err := w.store.Share(w.ctx, channelName, sdk.Both(2))
			w.must(err)
			for waited := 0; w.brakedRequests.Load() == 0; waited++ {
				if w.sleepTicks(100); waited == 60 {
					w.checker.addViolation("model", "no gateway brakes")
					return
				}
			}
			work(w)
		})
		c.isBlueFailing = true
		return c
	}
}

// closeGreen drains the colour to which the brakes send their requests.
func (w *simulation) closeGreen() {
	_, err := w.store.Close(w.ctx, channelName, sdk.Green)
	w.must(err)
	w.sleepTicks(100)
}
