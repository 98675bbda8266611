package stories

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestSlownessStopsTheFirstDrainOnlyIfItReturns(t *testing.T) {
	for want, isSlow := range map[run.Status]func(world.Call) bool{
		run.Failed:    func(c world.Call) bool { return c.Load > 31 },
		run.Completed: func(c world.Call) bool { return c.Elapsed > 40*time.Second && c.Elapsed < 65*time.Second },
	} {
		s := parse(t, "services=1 processes=1 rate=40")
		s.Plan, s.Unattended = "ramp: {steps: [50], hold: 15s}\n", true
		s.Code = func(c world.Call) (e world.Effect) {
			if isSlow(c) {
				e.Delay = 500 * time.Millisecond
			}
			return e
		}
		if r := tell(t, s, 1); r.Record.State.Status != want || !strings.Contains(r.Journal, "the drain begins again") {
			t.Errorf("got %+v, want %s after a second attempt", r.Record.State, want)
		}
	}
}
