package tracing

import (
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// applyBrake gives a request that begins here the old code, if this process sees the new code fail. It must
// get the rules that have made the decisions. Testers still reach the new code.
func (t *Tracer) applyBrake(rules *sdk.Rules, trail *Trail, ds []sdk.Decision) {
	if !trail.isRoot || trail.isTester() {
		return
	}
	for i := range ds {
		d := &ds[i]
		counts := t.counters.outcomes.Channel(d.Channel)
		if !counts.IsBraking() || d.Reason == sdk.OwnColor {
			continue
		}
		if rules.Channel(d.Channel).MayBrake(d.Color) && !counts.Admit(outcome.Color(d.Color)) {
			if trail.isNewDraw(*d) { // the gate split checks the choice of the share
				t.client.Activity().Counter(d.Channel).Drew(d.Color)
			}
			d.Color, d.From, d.Reason = d.Color.Other(), d.Color.Other(), sdk.Braked
		}
	}
}
