package gate

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Processes count the same failure at different moments, so any service of a chain may reach the threshold first.
func TestVerdictNamesTheChainWhoeverIsProvenFirst(t *testing.T) {
	for seed := range uint64(100) {
		s := newShop(seed)
		for _, p := range s.Processes {
			p.ClockSkew = time.Duration(s.Rand.Int64N(int64(2 * time.Second)))
		}
		s.setNewCodeFailureRate(0.1)
		wantVerdict(t, s.simulateRelease(10, 25), `worse: payment ?\w*: .* failed on blue, 0 of # on green; failures propagated by the callers order, gateway`)
	}
}

func TestGatewayWithUnknownCallsIsNotTheCause(t *testing.T) {
	j := &healthAnalysis{Trial: Trial{Channel: &sdk.Channel{Services: []string{"order"}}}}
	found := j.orderByCause([]Finding{
		{Service: "gateway", State: Worse, evidenceStrength: 8.6},
		{Service: "order", State: Undecided, evidenceStrength: 8.3},
	})
	if len(found) != 2 || found[0].Service != "order" || !found[1].IsPassedOn {
		t.Errorf("got %+v, want order as the cause, and the gateway as its caller", found)
	}
}
