package mq

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// runnerPart adapts a runner to the client's interfaces.
type runnerPart struct{ *Runner }

var (
	_ sdk.Worker      = runnerPart{}
	_ sdk.SectionPart = runnerPart{}
	_ sdk.SectionPart = followerPart{}
)

// Behind implements [sdk.Part].
func (p runnerPart) Behind(ch *sdk.Channel) []sdk.Blocker { return p.blockers(ch) }

// Work implements [sdk.Worker]. The groups are not drained while the process is a member of one of
// them or is about to join one: only a member that has left has confirmed or returned all messages
// that it had fetched.
func (p runnerPart) Work(ch *sdk.Channel) []sdk.Work {
	w := sdk.Work{Name: p.group, Drained: true}
	if now := p.client.Rules().Channel(ch.Name); now != nil { // read the revision before the state that depends on it
		w.Revision = now.Revision
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Starts = p.endedLaneStats.Owned
	for _, m := range p.departedBusyMembers {
		w.Running += m.Stats().InFlight
	}
	for _, place := range p.groups {
		stats := place.pastStats
		if place.member != nil {
			stats = stats.Add(place.member.Stats())
		}
		for _, m := range place.departedBusyMembers {
			w.Running += m.Stats().InFlight
		}
		w.Drained = w.Drained && !p.mustJoinGroup(place) && place.member == nil && !place.inTransition
		w.Starts += stats.Owned
		w.Running += stats.InFlight
		w.Pending += stats.Held
	}
	if p.isBroadcasting {
		w = p.broadcastWork(w)
	}
	return []sdk.Work{w}
}

// Section implements [sdk.SectionPart].
func (p runnerPart) Section() any {
	if len(p.topics()) == 0 {
		return nil
	}
	return sdk.Messages{Consumers: []sdk.Consumer{{Group: p.group, Topics: slices.Sorted(slices.Values(p.topics()))}}}
}

// followerPart adapts a follower to the client's interfaces. A process that only sends messages has one
// too, because it stamps them with the epoch that it knows.
type followerPart struct{ *Follower }

// Behind implements [sdk.Part]. It returns nil: consumers report a missing history, see [runnerPart].
func (followerPart) Behind(*sdk.Channel) []sdk.Blocker { return nil }

// Section implements [sdk.SectionPart].
func (f followerPart) Section() any {
	h := f.History()
	return sdk.Messages{Epoch: h.Epoch, Revision: h.Revision, AcceptsCompaction: true}
}
