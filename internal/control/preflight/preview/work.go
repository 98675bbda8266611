package preview

import (
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Texts about consumer groups and jobs.
var (
	textGroup            = message.Declare("work.group", "%s group %s: %s")
	textJob              = message.Declare("work.job", "%s job %s: %s")
	textBroadcasts       = message.Declare("work.broadcasts", "all broadcasts from step %d, before the first request")
	textOwnMessages      = message.Declare("work.own-messages", "the messages of its requests from step %d; of those without a colour, %s")
	textQueues           = message.Declare("work.queues", "%d of %d queues from step %d, all from step %d")
	textShards           = message.Declare("work.shards", "%d of %d shards from step %d, all from step %d")
	textAllRuns          = message.Declare("work.all-runs", "all runs from step %d")
	textAfterRamp        = message.Declare("work.after-ramp", "nothing during the ramp, maybe a part from step %d, all from step %d (%s)")
	textNotSelected      = message.Declare("work.not-selected", "%s.ramp is off for it")
	textIndivisibleGroup = message.Declare("work.indivisible-group", "a member uses rmq5")
	textIndivisibleJob   = message.Declare("work.indivisible-job", "a process has no coordinator")
	textMigrates         = message.Declare("work.migrates", "step 1 migrates the group")
	textRekeys           = message.Declare("work.rekeys", "step 1 moves the group from channel %s to channel %s")
)

// addWork adds the consumer groups and jobs of the running code.
func (f *Forecast) addWork(p *plan.Plan, e Estate) {
	if e.Channel() == nil {
		return
	}
	migrates := map[difference.WorkName]bool{}
	for _, g := range preflight.PendingGroups(p, e.Channel(), e.Reports, e.changes(p)) {
		migrates[g.WorkName] = g.Obstacle.IsZero()
	}
	rekeys := map[difference.WorkName]bool{}
	for _, g := range preflight.ForeignGroups(p, e.Channel(), e.Reports, e.GroupChannels, e.changes(p)) {
		rekeys[g.WorkName] = g.Obstacle.IsZero()
	}
	for _, w := range difference.Compare(e.Channel(), e.Reports, nil).Work() {
		var change message.Message
		switch other := e.GroupChannels[w.Name]; {
		case rekeys[w.WorkName]:
			change = textRekeys.New(other, e.Channel().Name)
		case other != "" && other != e.Channel().Name:
			w.IsMigrated = false // the colours of this channel select no group
		case migrates[w.WorkName]:
			change = textMigrates.New()
		}
		f.Work = append(f.Work, describeWork(p, e, w, change))
	}
}

// describeWork says when the new code first gets a group or a job, and how much of it. change says what the first
// step does to the group; it may be zero.
func describeWork(p *plan.Plan, e Estate, w difference.Work, change message.Message) message.Message {
	if inventory.IsWorker(w.Name) {
		return describeWorker(p, e, w)
	}
	steps := p.Steps()
	number := func(phase plan.Phase, kind plan.Kind) int { return stepNumber(steps, phase, kind) }
	line, field, obstacle := textGroup, "messages", textIndivisibleGroup.New()
	if w.Kind == sdk.KindJob {
		line, field, obstacle = textJob, "jobs", textIndivisibleJob.New()
	}
	if w.IsDivisible {
		obstacle = textNotSelected.New(field)
	}
	opened := number(plan.Ramping, plan.Open)
	first := opened + 1 // the number of the first step that gives the new code requests
	for paceOf(p, e).Skips(steps[first-1]) {
		first++
	}
	text := textAfterRamp.New(number(plan.Verifying, plan.Promote), number(plan.Verifying, plan.Close), obstacle)
	switch {
	case !w.IsDivisible || !p.Ramps(w.Kind, w.Service, w.Name):
	case w.Kind == sdk.KindJob:
		text = describeShards(p, e, w.Units)
	default:
		firstShare := append(startShares(p, e), steps[first-1].Share)[0]
		text = textQueues.New(portion.Of(w.Units, verdict.Part(firstShare, p.First)), w.Units, first, number(plan.Verifying, plan.Share))
	}
	switch {
	case w.IsBroadcast:
		text = textBroadcasts.New(opened)
	case !change.IsZero():
		text = message.Join(textOwnMessages.New(first, text), change)
	case w.Kind == sdk.KindMQ && w.IsMigrated:
		text = textOwnMessages.New(first, text)
	}
	return line.New(w.Service, w.Name, text)
}

// describeShards says in which step a ramped job first has a whole shard on the new code.
func describeShards(p *plan.Plan, e Estate, shards int) message.Message {
	steps := p.Steps()
	fullLoad := stepNumber(steps, plan.Verifying, plan.Share)
	for i := stepNumber(steps, plan.Ramping, plan.Open); i+1 < fullLoad; i++ {
		if part := verdict.Part(steps[i].Share, p.First); portion.IsWhole(shards, part) && !paceOf(p, e).Skips(steps[i]) {
			return textShards.New(portion.Of(shards, part), shards, i+1, fullLoad)
		}
	}
	return textAllRuns.New(fullLoad)
}
