package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// releaseWithSickHost releases the chain gateway, web, order, in which one of the three blue hosts of order fails
// everything. The new code of the service broken fails a rare route too. The operator accepts each question.
func releaseWithSickHost(seed uint64, broken string) *simulatedRunner {
	f := fleetsim.New(seed, time.Unix(1_800_000_000+int64(seed)*7919, 0), 3, "web", "order")
	sick, gateway := f.ProcessesOf("order", blue)[0], f.ProcessesOf("gateway", sdk.Neutral)[0]
	request := func(color sdk.Color, seed uint32) {
		r := outcome.Request{Color: outcome.Color(color), Route: "/order", Seed: seed, Took: normalLatency}
		if f.Rand.IntN(20) == 0 {
			r.Route = "/checkout"
		}
		chain := []*fleetsim.Process{f.RandomProcess("order", color), f.RandomProcess("web", color), gateway}
		for i, p := range chain[:2] {
			r.HasFailed = r.HasFailed || p == sick || p.Service == broken && color == blue && r.Route == "/checkout"
			p.Handle(r)
			chain[i+1].Count(outcome.Attempt, p.Service, color, seed, r.HasFailed, 0)
		}
		r.Kind = outcome.Entry
		gateway.Handle(r)
	}
	r := &simulatedRunner{Fleet: f, simulateSecond: func() { f.SimulateSecond(20, request) }, setShare: f.SetBlueShare, every: 3}
	for range deploymentSeconds {
		r.simulateSecond()
	}
	r.runSteps("ramp: {steps: [10, 50], hold: 3m}", response.Ramp)
	return r
}

func TestSickHostExplainsTheFailuresOfItsCallers(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(max(10, *runsPerScenario)) {
		r := releaseWithSickHost(seed, "")
		if others := strings.ReplaceAll(strings.Join(r.state.Accepted, ""), "order hosts", ""); r.isAborted || !r.hasAsked || others != "" {
			t.Errorf("seed %d: got the questions %q and then %v, want only a question about the host", seed, r.state.Accepted, r.health)
		}
	}
}

func TestSickHostDoesNotHideBrokenCode(t *testing.T) {
	for _, broken := range []string{"order", "web"} {
		for seed := range uint64(max(3, *runsPerScenario)) {
			if r := releaseWithSickHost(seed, broken); !r.isAborted && !strings.Contains(strings.Join(r.state.Accepted, ","), broken+" failures") {
				t.Errorf("seed %d: got the questions %q and then %v, want that the failures of %s stop the release", seed, r.state.Accepted, r.health, broken)
			}
		}
	}
}
