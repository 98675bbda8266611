package verdict

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// Processes count the same failure at different moments, so any service of a chain may reach the threshold first.
func TestVerdictNamesTheChainWhoeverIsProvenFirst(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(100) {
		s := newShop(seed)
		for _, p := range s.Processes {
			p.ClockSkew = time.Duration(s.Rand.Int64N(int64(2 * time.Second)))
		}
		s.setNewCodeFailureRate(0.1)
		wantVerdict(t, s.simulateRelease(10, 25), `worse: payment ?\w*: .* failed on blue, 0 of # on green; failures propagated by the callers order, gateway`)
	}
}
