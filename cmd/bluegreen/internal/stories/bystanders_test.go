package stories

import (
	"regexp"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// In a train of five, pay is a bystander, and order calls the unchanged tail01. In a train of nine, pay calls a
// changed service and the bystander tail03.
func TestGateKnowsBystanders(t *testing.T) {
	for name, tt := range map[string]struct {
		story       string
		end         record.Status
		deployments int
		says        string
	}{
		"restart and crashes":           {"stop:pay-green/11s@start+6s kill:pay-blue/1s@share-blue+2s kill:pay-blue/1s@share-blue+17s", record.Completed, 2, `trouble: pay: number of crashes: 2 on blue`},
		"an outage brings no witness":   {"train=9 stale:tail03@deploy-green", record.Completed, 2, `trouble: tail03: .* failed`},
		"an outage hides no bad code":   {"stale:pay@share-blue bad:stock-fails@drain-green", record.GivenUp, 2, `(?s)worse: stock.*rolls back`},
		"shared data in the ramp":       {"train=9 spoil:tail03@start", record.Waiting, 1, `(?s)tail03 has trouble only on blue: green gets 100.*blue 0 .*needs a decision: tail03`},
		"shared data at full load":      {"spoil:pay@drain-green", record.Waiting, 1, `(?s)pay has trouble only on blue: green gets 100.*blue 0 .*needs a decision: pay`},
		"old processes fail at the end": {"stale:pay-blue@last-watch", record.Waiting, 2, `check the processes of blue \(pay`},
		"a neighbour convicts the code": {"spoil:tail01@start", record.GivenUp, 2, `(?s)worse: tail01.*rolls back`},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "train=5 processes=1 rate=6 unattended=true "+tt.story), 1)
			if got := r.Record.State; got.Status != tt.end || len(r.Deployments) != tt.deployments {
				t.Errorf("got %+v after %d deployments, want %s after %d", got, len(r.Deployments), tt.end, tt.deployments)
			}
			if !regexp.MustCompile(tt.says).MatchString(r.Journal) {
				t.Errorf("the journal lacks %q", tt.says)
			}
		})
	}
}

func TestReleaseContinuesAfterTheRepairOfABystander(t *testing.T) {
	r := tell(t, parse(t, "train=5 processes=1 rate=6 stale:pay-blue@share-blue stop:pay-blue/1s@waiting promote@waiting+18s"), 1)
	if _, hasAsked := r.Moments["waiting"]; !hasAsked || r.Record.State.Status != record.Completed {
		t.Errorf("got %+v and a question: %t, want a release that asks and completes", r.Record.State, hasAsked)
	}
}
