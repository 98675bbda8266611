package job

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// lateThreshold is the delay from which a run counts as late.
	lateThreshold = 3 * time.Second
	// redefineDelay is how long no member may have the definition of the agreement before another
	// definition replaces it. After an outage, members return one by one.
	redefineDelay = 10 * time.Second
	// newerRulesTimeout is how long a process waits for newer rules that other processes already follow.
	newerRulesTimeout = 30 * time.Second
	// minAgreementAge is how long a process leaves a new agreement unchanged.
	minAgreementAge = 5 * time.Second
	// After a trigger time, each process checks whether all shards were started, because the
	// processes do not all see the same members at once. The first check comes after recheckDelay, and
	// each later one after recheckBackoffFactor times the previous delay.
	recheckDelay         = 3 * time.Second
	recheckBackoffFactor = 4
)

// reconcileShards starts the shards that are due. It returns the delay until the next call; 0 means to wait
// for a change.
func (j *Job) reconcileShards() time.Duration {
	now := j.cfg.now()
	if j.gate.Open() != nil {
		return j.enforceDrainLimit()
	}
	j.resetDrainTimer()
	next := j.timeUntilNextRun(now)
	// A lane has no trigger times, so check again in case the first read was outdated.
	if j.localMember.Lane != "" {
		next = shorterDelay(next, nextRecheck(time.Since(j.createdAt), redefineDelay))
	}
	if len(j.dueTriggers(now)) == 0 && j.lastAgreement() != nil && j.localMember.Lane == "" {
		return next // no run can be due
	}
	a, members, err := j.syncAgreement(now)
	if errors.Is(err, errNoAgreement) && j.localMember.Lane != "" { // no run was requested
		j.recordCoordinatorResult(nil)
		return next
	}
	if errors.Is(err, errNoAgreement) || errors.Is(err, errOutdatedRules) {
		j.updateCoordinatorError(err)
		return shorterDelay(next, retryBackoff.First)
	}
	j.recordCoordinatorResult(err)
	if err != nil {
		return shorterDelay(next, recheckDelay)
	}
	next = shorterDelay(next, j.timeUntilNextRun(now)) // the requested time may still be in the future on this clock
	for _, due := range j.dueTriggers(now) {
		next = shorterDelay(next, j.startOwnShards(a, members, due))
		next = shorterDelay(next, nextRecheck(now.Sub(j.startableSince(due)), j.startDeadline()))
	}
	return next
}

// baselineTrigger returns the newest trigger time, of the schedule or of a run that an operator
// requested. It returns the zero value in a lane.
func (j *Job) baselineTrigger(now time.Time) triggerTime {
	if j.localMember.Lane != "" {
		return triggerTime{}
	}
	due := j.schedule.Last(now)
	if at := j.manualTrigger(); at.After(due) && !at.After(now) {
		due = at
	}
	return triggerTime{at: due}
}

// manualTrigger returns the time of the newest run that an operator requested, or the zero time.
func (j *Job) manualTrigger() time.Time {
	if a := j.lastAgreement(); a != nil && a.Manual != nil {
		return a.Manual.At
	}
	return time.Time{}
}

// timeUntilNextRun returns the time until the next run is due, or 0 if there is none.
func (j *Job) timeUntilNextRun(now time.Time) time.Duration {
	next, asked := j.schedule.Next(now), []time.Time{j.manualTrigger(), j.laneTrigger().at}
	if j.localMember.Lane != "" {
		next, asked = time.Time{}, asked[1:]
	}
	for _, at := range asked {
		if at.After(now) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	if next.IsZero() {
		return 0
	}
	return max(next.Sub(now), time.Millisecond)
}

// nextRecheck returns the delay until the next check that all shards were started. since is the time
// since the trigger time. It returns 0 if no check is left within gracePeriod.
func nextRecheck(since, gracePeriod time.Duration) time.Duration {
	for at := recheckDelay; at <= gracePeriod; at *= recheckBackoffFactor {
		if at > since {
			return at - since
		}
	}
	return 0
}

// shorterDelay returns the shorter of two delays; 0 stands for no limit.
func shorterDelay(a, b time.Duration) time.Duration {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// lastAgreement returns the newest agreement that this process has seen, or nil.
func (j *Job) lastAgreement() *Agreement {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.agreement
}

// enforceDrainLimit ends the active runs of a drained colour when the drain limit is over. It returns the time
// left.
func (j *Job) enforceDrainLimit() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.drainStartedAt.IsZero() {
		j.drainStartedAt = time.Now()
	}
	if j.cfg.drainLimit == 0 {
		return 0
	}
	left := j.cfg.drainLimit - time.Since(j.drainStartedAt)
	if left > 0 {
		return left
	}
	for _, it := range j.shards {
		if it.cancelRun != nil {
			it.cancelRun(errDraining)
		}
	}
	return 0
}

func (j *Job) resetDrainTimer() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.drainStartedAt = time.Time{}
}

// mayStart reports whether the rules allow a member to start shards at the times of the schedule, whatever the share is.
func (j *Job) mayStart(m Member) bool {
	rules := j.gate.client.Rules()
	return eligibilityFilter(rules, j.gate.identity.Service, "", nil)(m) || m.Color == j.localMember.Color && j.gate.isCoveringOtherColor(rules)
}

func (j *Job) ramp() shardRamp { return rampOf(j.gate.client.Rules(), j.gate.identity.Service, j.name) }

// syncAgreement reads the agreement, and updates it if this process is responsible for that. The result may
// differ from the document for a moment. Two processes may then try to run the same shard, and only
// one of them gets the claim.
func (j *Job) syncAgreement(now time.Time) (*Agreement, []Member, error) {
	ctx, cancel := context.WithTimeout(j.ctx, 2*requestTimeout)
	defer cancel()
	members, err := j.members(ctx)
	if err != nil {
		return nil, nil, err
	}
	for {
		text, err := j.coordinator.Load(ctx, j.dataID)
		if err != nil {
			return nil, nil, err
		}
		a, err := ParseAgreement(text)
		if err != nil {
			return nil, nil, message.AboutDocument.NewError(j.dataID, err)
		}
		next, err := j.nextAgreement(ctx, a, members, now)
		if err != nil {
			return nil, nil, err
		}
		if a != nil {
			j.storeAgreement(a)
			if j.hasOutdatedRules(a.Rules) {
				return nil, nil, errOutdatedRules
			}
		}
		leads := isLeader(members, j.ramp().restrict(members, j.mayStart), j.localMember.ID)
		there := a != nil && (a.coversBaseline() || j.localMember.Lane != "")
		switch {
		case next == a || there && (j.isAgreementRecent() || !leads):
			return next, members, nil // all other processes compute the same
		case !leads:
			return nil, nil, message.AboutDocument.NewError(j.dataID, errNoAgreement)
		}
		if err := j.publishAgreement(ctx, next, text); !errors.Is(err, sdk.ErrConflict) {
			return next, members, err
		}
	}
}

var (
	errNoAgreement   = errors.New("the leader of the job has not published the shard assignment yet")
	errOutdatedRules = errors.New("other processes follow newer rules than this process")
)

// currentRulesRevision returns the rules that this process follows.
func (j *Job) currentRulesRevision() (b Basis) {
	if ch := j.gate.client.Rules().ActiveChannel(j.gate.identity.Service); ch != nil {
		b = Basis{ch.Name, ch.Revision}
	}
	return b
}

// hasOutdatedRules reports whether other processes follow newer rules than this one, and requests these
// rules. They may have drained this process while it was disconnected. After newerRulesTimeout it returns
// false, because a channel may have been deleted.
func (j *Job) hasOutdatedRules(b Basis) bool {
	client := j.gate.client
	if b.Channel == "" {
		return false
	}
	if ch := client.Rules().Channel(b.Channel); ch != nil && ch.Revision >= b.Revision {
		return false
	}
	client.Refresh(b.Channel, b.Revision)
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.agreementSeenAt) < newerRulesTimeout
}

// members returns the members of the job, including this process even if the list does not contain
// it yet.
func (j *Job) members(ctx context.Context) ([]Member, error) {
	members, err := j.coordinator.Members(ctx, j.dataID)
	if err != nil {
		return nil, err
	}
	at, there := slices.BinarySearchFunc(members, j.localMember.ID, func(m Member, id string) int { return strings.Compare(m.ID, id) })
	if !there {
		members = slices.Insert(members, at, j.localMember)
	}
	return members, nil
}

// nextAgreement returns the agreement that matches the current members and definitions.
func (j *Job) nextAgreement(ctx context.Context, a *Agreement, members []Member, now time.Time) (*Agreement, error) {
	ramp := j.ramp()
	open := ramp.restrict(members, j.mayStart)
	next, replace := a.rebalance(members, open, ramp, j.gate.identity, j.name, j.definition, now)
	if next != a {
		next.Rules = j.currentRulesRevision()
	}
	j.mu.Lock()
	if !replace {
		j.definitionMismatchTime = time.Time{}
	} else if j.definitionMismatchTime.IsZero() {
		j.definitionMismatchTime = time.Now()
	}
	lasting := replace && time.Since(j.definitionMismatchTime) >= redefineDelay
	j.mu.Unlock()
	if !lasting || !isLeader(members, open, j.localMember.ID) {
		return next, nil
	}
	passed, err := j.lastStartedTrigger(ctx, next)
	if err != nil {
		return nil, err
	}
	j.log.Info("bluegreen: the schedule or the number of shards of the job has changed", "was", next.Definition, "is", j.definition)
	next = next.withDefinition(j.definition, passed)
	next, _ = next.rebalance(members, open, ramp, j.gate.identity, j.name, j.definition, now)
	return next, nil
}

// lastStartedTrigger returns the newest trigger time that was started. It returns an error if a shard still
// runs, because a new definition may divide the work differently.
func (j *Job) lastStartedTrigger(ctx context.Context, a *Agreement) (passed time.Time, err error) {
	for i := range a.Definition.Items {
		it := j.shard(i)
		if err := j.loadClaim(ctx, it); err != nil {
			return passed, err
		}
		if c, still := it.lastClaim(); c.Running && still < claimExpiry {
			return passed, fmt.Errorf("shard %d is still running on host %s with the job definition (%v); this process has the definition (%v)", i, c.Host, a.Definition, j.definition)
		} else if c.Fire.After(passed) {
			passed = c.Fire
		}
	}
	return passed, nil
}

func (j *Job) publishAgreement(ctx context.Context, a *Agreement, old string) error {
	text, err := a.Document()
	if err != nil {
		return err
	}
	if err := j.coordinator.Publish(ctx, j.dataID, text, old); err != nil {
		return err
	}
	j.storeAgreement(a)
	return nil
}

func (j *Job) storeAgreement(a *Agreement) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.agreement == nil || j.agreement.Revision != a.Revision {
		j.agreementSeenAt = time.Now()
	}
	j.agreement = a
}

// isAgreementRecent reports whether the agreement has changed recently. It must then stay unchanged: two
// processes that see different members would otherwise overwrite each other without end.
func (j *Job) isAgreementRecent() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.agreementSeenAt) < minAgreementAge
}
