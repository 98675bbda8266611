package mq

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// lanePollInterval is the maximum interval between two checks whether a lane has its own process. A
// shorter interval of [WithWatchInterval] takes precedence.
const lanePollInterval = 5 * time.Second

// addLanes adds the groups of all lanes that the history contains. It must not block.
func (r *Runner) addLanes() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil || r.isBroadcasting {
		return
	}
	history := r.follower.History()
	for _, topic := range r.topics() {
		for _, l := range history.Lanes(Subscription{r.group, topic}) {
			if !slices.ContainsFunc(r.groups, func(p *groupState) bool { return p.lane == l.Name }) {
				// The group is in transition until it is known which process runs the group.
				r.addGroup(&groupState{lane: l.Name, name: GroupOfLane(r.group, l.Name), inTransition: true})
			}
		}
	}
}

// findLane returns the lane of a group from the history, or false if the lane has ended.
func (r *Runner) findLane(p *groupState) (Lane, bool) {
	history := r.follower.History()
	for _, topic := range r.topics() {
		lanes := history.Lanes(Subscription{r.group, topic})
		if i := slices.IndexFunc(lanes, func(l Lane) bool { return l.Name == p.lane }); i >= 0 {
			return lanes[i], true
		}
	}
	return Lane{}, false
}

// mustJoinLaneGroup reports whether the process must run a lane's group, by the members of the last check.
func (r *Runner) mustJoinLaneGroup(p *groupState) bool {
	l, there := r.findLane(p)
	if !there {
		return false
	}
	self, base := r.localCaller(), r.wantedGroups().Has(sdk.Neutral)
	members := p.members.Load()
	if members == nil {
		rank, _ := l.consumerPriority(self, base)
		return rank == 0 // processes with a lower priority must read the members first
	}
	return l.RunBy(self, base, *members)
}

// refreshLaneMembers reads the members of a lane's group if other processes have priority over this one. again
// is the time until the next check; 0 means that no periodic check is needed. known is false if the
// members could not be read.
func (r *Runner) refreshLaneMembers(p *groupState) (again time.Duration, known bool) {
	if p.lane == "" {
		return 0, true
	}
	l, there := r.findLane(p)
	rank, ok := l.consumerPriority(r.localCaller(), r.wantedGroups().Has(sdk.Neutral))
	if !there || !ok || rank == 0 {
		return 0, true
	}
	again = min(lanePollInterval, r.cfg.watchInterval)
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	members, _, err := r.driver.Members(ctx, p.name)
	if err != nil {
		if r.ctx.Err() == nil && (p.err == nil || p.err.Error() != err.Error()) { // only this goroutine writes p.err
			r.log.Warn("bluegreen: cannot read the members of a lane's consumer group; retrying", "group", p.name, "error", err)
			r.updateAndNotify(func() { p.err = err })
		}
		return again, false
	}
	p.members.Store(&members)
	return again, true
}

// removeEndedLane removes the group of a lane that has ended, once the process has left it. It reports
// whether it did.
func (r *Runner) removeEndedLane(p *groupState) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.lane == "" || p.member != nil {
		return false
	}
	if _, there := r.findLane(p); there {
		return false
	}
	r.groups = slices.DeleteFunc(r.groups, func(o *groupState) bool { return o == p })
	r.endedLaneStats = r.endedLaneStats.Add(p.pastStats)
	r.departedBusyMembers = slices.DeleteFunc(append(r.departedBusyMembers, p.departedBusyMembers...), func(m Member) bool { return m.Stats().InFlight == 0 })
	return true
}
