package measure

import (
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Welfare returns the findings that say whether users suffer: [finding.Harm] on each of the colours, the trouble of
// bystanders, and [finding.LostRuns]. Unlike [Measure], it also finds harm that an operator has accepted, and harm in a
// phase that no gate watches. All displays take their answer from it.
func Welfare(memory Memory, o Observation, colors ...sdk.Color) finding.List {
	m := &meter{Observation: &o, memory: memory}
	m.excuseCancellations()
	m.findLostRuns()
	m.compareBystanders(memory.Baseline)
	usual := m.withoutBystanders(memory.Baseline)
	for _, color := range colors {
		if h := m.Counts.Compare(color, usual, m.Plan.Health()); h != nil {
			m.add(finding.Harm, h.Finding())
		}
	}
	return m.found
}

// HarmText returns [Memory.HarmText] for a finding. It is zero unless the harm is lasting.
func HarmText(harm finding.Finding) message.Message {
	if !harm.IsCertain() {
		return message.Message{}
	}
	return response.DescribeHarm(harm.Text)
}
