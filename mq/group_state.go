package mq

import (
	"math/bits"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

// deadLetterCount counts the dead letters of one subscriber in its last release.
type deadLetterCount struct {
	mu       sync.Mutex
	release  string
	messages int64
	sampled  int64 // see [inventory.GroupState]
}

func (n *deadLetterCount) sample() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sampled = n.messages
}

// add counts a dead letter and returns the new count.
func (n *deadLetterCount) add(release string) int64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.release != release {
		n.release, n.messages = release, 0
	}
	n.messages++
	return n.messages
}

// CountDeadLetter records that a message has failed for the last time, so that the release can name it.
func (c *Calls) CountDeadLetter() {
	ch := processActiveChannel(c.client.Rules(), c.client.Identity().Caller())
	if ch == nil {
		return
	}
	release := ch.Release.ID
	if ch.Release.Back {
		release = strings.TrimSuffix(release, "-rollback")
	}
	if n := deadLettersOf(c.client, c.baseGroup).add(release); bits.OnesCount64(uint64(n)) == 1 { // the count has doubled
		c.client.Recheck()
	}
}

// vacancy describes a group that has had a backlog and no member in consecutive reads.
type vacancy struct {
	since        time.Time
	firstBacklog int64
	revision     int64 // see [inventory.Backlog]
	lastRevision int64 // of the last read
	isGrowing    bool  // for so long that a restart or a stand-in would have ended it
}

// next returns the vacancy after a read that has found a backlog and no member. A revision counts from its second
// read on, because the first one may come before the processes that the revision lets in have joined.
func (v vacancy) next(now time.Time, backlog, revision int64, minDuration time.Duration) vacancy {
	if v.since.IsZero() {
		v.since, v.firstBacklog = now, backlog
	}
	v.revision = min(v.lastRevision, revision)
	v.lastRevision = revision
	v.isGrowing = backlog > v.firstBacklog && now.Sub(v.since) >= minDuration
	return v
}

// readInterval returns the time until the next read. The verdict needs two reads in each step.
func (v vacancy) readInterval(usual time.Duration) time.Duration {
	switch {
	case !v.isGrowing:
		return usual
	case v.revision < v.lastRevision:
		return usual / 6
	default:
		return usual / 3
	}
}

// stateSection returns the [inventory.GroupState] of the runner, or nil if it has nothing to say.
func (r *Runner) stateSection() any {
	s := inventory.GroupState{Group: r.group, Preparation: r.preparation.Load(), Referrals: r.currentReferrals()}
	s.DeadLetterReaders, _ = r.readers.Load().([]inventory.DeadLetterReader)
	r.deadLetters.mu.Lock()
	s.Release, s.DeadLetters, s.SampledDeadLetters = r.deadLetters.release, r.deadLetters.messages, r.deadLetters.sampled
	r.deadLetters.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	s.Missing, s.MembersWithoutSDK = r.missingGroups, r.countMembersWithoutSDK()
	for _, p := range r.groups[:len(allColors)] {
		if v := p.broker.vacancy; v.isGrowing && p.member == nil && !r.isBroadcasting {
			s.Unattended = append(s.Unattended, inventory.Backlog{Group: p.name, Messages: p.broker.backlog, Revision: v.revision})
		}
	}
	if r.hasStopped.Load() || s.IsEmpty() {
		return nil
	}
	return s
}

// countMembersWithoutSDK returns the number of members that also handle the messages of other groups, as of the last
// read of the brokers. It returns 0 while the base group owns all new messages. The caller holds r.mu.
func (r *Runner) countMembersWithoutSDK() (n int) {
	h := r.follower.History()
	if r.isBroadcasting || !slices.ContainsFunc(r.topics(), func(topic string) bool { return h.IsOpen(Subscription{r.group, topic}) }) {
		return 0
	}
	for _, p := range r.groups[:len(allColors)] {
		n += p.broker.membersWithoutSDK
	}
	return n
}
