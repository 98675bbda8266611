package coverage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
)

// describeControlledWork lists the work of the service that has the SDK. People look for what is missing, so no list is cut.
func (a *analysis) describeControlledWork() message.Message {
	var parts []message.Message
	add := func(text message.Format, names []string) {
		if len(names) > 0 {
			parts = append(parts, text.New(strings.Join(sortedSet(names), ", ")))
		}
	}
	add(textServes, a.facts(census.Servers))
	if a.hasWeightedCallers {
		parts = append(parts, textWeightedCallers.New())
	}
	if slices.ContainsFunc(a.own, (*process).isGuard) {
		parts = append(parts, textGuarded.New())
	}
	add(textCalls, a.callees(func(*process) bool { return true }))
	add(textSends, a.facts(census.SentTopics))
	add(textConsumes, collect(a.own, func(p *process) (names []string) {
		for name, group := range p.inventory.Groups {
			if names = slices.AppendSeq(names, maps.Keys(group.Topics)); len(group.Topics) == 0 { // a worker
				names = append(names, name)
			}
		}
		return names
	}))
	add(textRuns, collect(a.own, func(p *process) []string { return slices.Collect(maps.Keys(p.inventory.Jobs)) }))
	add(textIntends, a.facts(census.Intended))
	return cmp.Or(message.Join(parts...), textNothing.New())
}

// describeUnsearched returns the reasons why gaps of the service may be missing.
func (a *analysis) describeUnsearched() (reasons []message.Message) {
	measured := filter(a.own, func(p *process) bool { return p.census.IsMeasured })
	if len(measured) == 0 {
		return []message.Message{textUnmeasured.New()}
	}
	if !slices.ContainsFunc(measured, func(p *process) bool { return !p.census.IsCut }) {
		reasons = append(reasons, textCut.New())
	}
	if !slices.ContainsFunc(measured, func(p *process) bool { return !p.census.IsUnsearched }) {
		reasons = append(reasons, textUnsearched.New())
	}
	return reasons
}
