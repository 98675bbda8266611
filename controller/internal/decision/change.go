package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Change says what a release deploys.
type Change struct {
	From, To     Code
	Services     []string // those of both From and To whose version differs
	Add, Remove  []string
	ScaledToZero []string
	// SkipsLoadTest means that the first drain takes one step without a hold.
	SkipsLoadTest bool
}

// ChangeOf returns the change of a release that begins in the situation, and leads to the code to. first is the
// colour that the plan names.
func ChangeOf(s Situation, to Code, ch *sdk.Channel, first sdk.Color) Change {
	if s.Last.IsRunning() && ch.Stage.Of(first.Other()) < ch.Stage.Of(first) {
		first = first.Other() // a replacement continues with the colour that is drained
	}
	c := Change{From: s.Colors.Of(first.Other()), To: to}
	all := slices.Concat(slices.Collect(maps.Keys(c.From)), slices.Collect(maps.Keys(c.To)))
	var unsettled []string // services that only one colour may have
	if s.Last.IsRunning() {
		unsettled = slices.Concat(s.Last.Plan.Add, s.Last.Plan.Remove)
	}
	for _, service := range slices.Compact(slices.Sorted(slices.Values(append(all, unsettled...)))) {
		switch from, to := c.From[service], c.To[service]; {
		case to == "" && ch.Has(service):
			c.Remove = append(c.Remove, service)
		case to == "":
		case from == "" || slices.Contains(unsettled, service):
			c.Add = append(c.Add, service)
		case from != to:
			c.Services = append(c.Services, service)
		}
	}
	return c
}
