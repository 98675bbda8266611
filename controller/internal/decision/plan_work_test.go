package decision

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

func TestDefaultRampIncludesQueuesAndShards(t *testing.T) {
	for given, want := range map[string]bool{`{}`: true, `{"first": "green"}`: true, `{"ramp": {"steps": [10]}}`: true} {
		text, err := PlanText(newChannelWithPlan(given), "r1", Change{From: oldCode, To: newCode})
		if err != nil {
			t.Fatal(err)
		}
		if p, err := plan.Parse(text); err != nil || p.Messages.Ramp != want || p.Jobs.Ramp != want {
			t.Errorf("%s: got %s, %v; want the ramps of messages and jobs to be %t", given, text, err, want)
		}
	}
}
