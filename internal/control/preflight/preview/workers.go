package preview

import (
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
)

// Texts about workers.
var (
	textWorker       = message.Declare("work.worker", "%s %s: %s; its messages do not keep their colour")
	textRefresh      = message.Declare("work.refresh", "%s %s: runs in every process from step %d, before the first request")
	textLoops        = message.Declare("work.loops", "about %d%% from step %d (%d of %d loops)")
	textAllLoops     = message.Declare("work.all-loops", "all from step %d")
	textNoLoops      = message.Declare("work.no-loops", "nothing during the ramp (%s)")
	textNoMemberList = message.Declare("work.no-member-list", "a process has no member list in Nacos")
)

// stepNumber returns the number of the first such step, from 1.
func stepNumber(steps []plan.Step, phase plan.Phase, kind plan.Kind) int {
	return 1 + slices.IndexFunc(steps, func(s plan.Step) bool { return s.Phase == phase && s.Kind == kind })
}

// describeWorker says which part of a worker's items the new code gets, if all loops are equally fast.
func describeWorker(p *plan.Plan, e Estate, w difference.Work) message.Message {
	steps := p.Steps()
	if w.IsBroadcast {
		return textRefresh.New(w.Service, w.Name, stepNumber(steps, plan.Ramping, plan.Open))
	}
	oldLoops, newLoops := w.Processes.Of(p.First.Other()), max(1, w.Processes.Of(p.First))
	var parts []message.Message
	running := 0
	grow := func(step, loops int) {
		if all := oldLoops + loops; loops != running {
			parts, running = append(parts, textLoops.New(max(1, int(math.Round(100*float64(loops)/float64(all)))), step, loops, all)), loops
		}
	}
	last := stepNumber(steps, plan.Verifying, plan.Share)
	if w.IsDivisible && p.Ramps(w.Kind, w.Service, w.Name) {
		for i := stepNumber(steps, plan.Ramping, plan.Open); i+1 < last; i++ {
			if paceOf(p, e).Skips(steps[i]) {
				continue
			}
			if start := startShares(p, e); running == 0 && len(start) > 0 {
				grow(i+1, portion.Joining(oldLoops, newLoops, verdict.Part(start[0], p.First)))
			}
			grow(i+1, portion.Joining(oldLoops, newLoops, verdict.Part(steps[i].Share, p.First)))
		}
	} else {
		obstacle := textNoMemberList.New()
		if w.IsDivisible {
			obstacle = textNotSelected.New("messages")
		}
		parts, last = append(parts, textNoLoops.New(obstacle)), stepNumber(steps, plan.Verifying, plan.Close)
		grow(stepNumber(steps, plan.Verifying, plan.Promote), newLoops)
	}
	return textWorker.New(w.Service, w.Name, message.JoinWithCommas(append(parts, textAllLoops.New(last))...))
}
