package sim

import (
	"maps"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestInvariants runs every scenario with random delays, requests and losses. The sample is one run
// with a reliable network, and one run with a network that loses messages and with a slow service
// X.
func TestInvariants(t *testing.T) {
	runs := soak.Pick(2, 250)
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			if *flagSeed != 0 {
				run(t, s.newConfig(*flagSeed)).requireNoViolations(t)
				return
			}
			if seed, ok := rareSeeds[s.name]; ok {
				run(t, s.newConfig(seed)).requireNoViolations(t)
			}
			var sum scenarioTotals
			for seed := range uint64(runs) {
				c := run(t, s.newConfig(seed+1))
				c.requireNoViolations(t)
				if t.Failed() {
					return
				}
				sum.add(c)
			}
			sum.verify(t)
		})
	}
}

// rareSeeds adds schedules to the sample that few seeds produce.
var rareSeeds = map[string]uint64{
	"release, all callers report": 6,   // a process uses up its reports while it is busy
	"release, a process restarts": 102, // a process adds its parts during a drain
}

// scenarioTotals contains the sums of all runs of a scenario.
type scenarioTotals struct {
	requests, crossings                  map[string]int
	decisionsByShare                     map[sdk.PerColor[int]]sdk.PerColor[int] // by share
	startsAfterCertificate, certificates int
}

func (s *scenarioTotals) add(c *checker) {
	if s.requests == nil {
		s.requests, s.crossings, s.decisionsByShare = map[string]int{}, map[string]int{}, map[sdk.PerColor[int]]sdk.PerColor[int]{}
	}
	for kind, n := range c.requests {
		s.requests[kind] += n
		s.crossings[kind] += c.crossings[kind]
	}
	for rev, n := range c.decisionsByRevision {
		sum := s.decisionsByShare[c.shares[rev]]
		s.decisionsByShare[c.shares[rev]] = sdk.PerColor[int]{Blue: sum.Blue + n.Blue, Green: sum.Green + n.Green}
	}
	s.startsAfterCertificate += c.startsAfterCertificate.Blue + c.startsAfterCertificate.Green
	s.certificates += c.certificateCount
}

// verify checks the shares of all roots and logs the totals.
func (s *scenarioTotals) verify(t *testing.T) {
	t.Helper()
	for share, n := range s.decisionsByShare {
		if p := deviationProbability(n.Blue, n.Blue+n.Green, share); p < falseAlarmProbability {
			t.Errorf("I2: %d blue and %d green roots of share %v (p < %.1g)", n.Blue, n.Green, share, p)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(s.requests)) {
		t.Logf("%6d requests %-6s %d crossed", s.requests[kind], kind, s.crossings[kind])
	}
	t.Logf("%d certificates, %d starts after one", s.certificates, s.startsAfterCertificate)
}
