package stories

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestWorkersKeepThePromises(t *testing.T) {
	for story, want := range map[string]record.Status{
		"services=1 work=workers":                       record.Completed,
		"services=1 work=workers bad:order-hangs@start": record.GivenUp,
	} {
		if r := tell(t, parse(t, story), 1); r.Record.State.Status != want || r.Work["worker"] == 0 {
			t.Errorf("%s: got a release that is %s after %d tasks, want %s", story, r.Record.State.Status, r.Work["worker"], want)
		}
	}
}

// The calls of the new code are fine, so only its worker can stop the release.
func TestBadWorkerIsStoppedInOneProcess(t *testing.T) {
	for name, effect := range map[string]world.Effect{"failed": {Status: http.StatusInternalServerError}, "did not end": {Delay: 24 * time.Hour}} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "services=1 processes=3 work=workers")
			s.Plan, s.Unattended = "ramp: {steps: [5, 90], hold: 2m}\n", true
			var host atomic.Value
			s.Code = func(c world.Call) world.Effect {
				if c.Kind != "worker" || !c.IsNew {
					return world.Effect{}
				}
				if other := host.Swap(c.Host); other != nil && other != c.Host {
					t.Errorf("%s and %s have run the new loop, want one process", other, c.Host)
				}
				return effect
			}
			if got := tell(t, s, 1).Record.State; got.Status != record.Aborted || !strings.Contains(got.Why, "worker:mail") || !strings.Contains(got.Why, name) {
				t.Errorf("got a release that is %s because %q, want an abort for the worker", got.Status, got.Why)
			}
		})
	}
}
