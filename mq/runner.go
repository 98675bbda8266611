package mq

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Intervals and timeouts of a [Runner].
const (
	joinTimeout        = time.Minute            // timeout of one join
	memberPollInterval = 300 * time.Millisecond // between two checks of the members of a group
	memberQueryTimeout = 5 * time.Second        // timeout of one such check
)

// joinBackoff spaces the attempts to join a group.
var joinBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// Runner keeps a process in the groups of a subscriber that the process must run by the traffic
// rules and the migration history, see [GroupsToRun] and [Lane.RunBy]. It joins a group at once and
// retries until the join succeeds. It leaves a group when a process of another colour runs it, see
// [MayLeave]; to find out, it asks the broker for the members of the group. A withdrawn colour
// leaves at once. Its methods may be called concurrently.
type Runner struct {
	client         *sdk.Client
	follower       *Follower
	driver         Driver
	group          string
	isBroadcasting bool
	cfg            runnerConfig
	log            *slog.Logger

	ctx              context.Context // ends when the runner stops
	cancel           context.CancelFunc
	leaveCtx         context.Context // ends when the time for a shutdown is over
	cancelLeave      context.CancelFunc
	unsubscribeFuncs []func()
	watchers         sync.WaitGroup

	currentTopics atomic.Pointer[[]string] // topics
	stopOnce      sync.Once
	stopErr       error
	hasStopped    atomic.Bool
	hasJoined     atomic.Bool // the process has been a member of a group
	skipsCatchUp  atomic.Bool // see watchCatchUp
	broadcasts    *broadcastCalls
	preparation   atomic.Pointer[inventory.Preparation]
	readers       atomic.Value // []inventory.DeadLetterReader
	repair        repairRequest
	deadLetters   *deadLetterCount
	referrals     *referralCount
	lastWarning   atomic.Int64 // time of the last warning of warnIfRetired, in seconds since 1970

	mu                  sync.Mutex
	groups              []*groupState // base, blue, green and the groups of lanes
	changed             chan struct{} // closed at each change of a group
	wasDrained          bool          // see renewCatchUp
	missingGroups       []inventory.MissingGroup
	endedLaneStats      MemberStats // of groups of lanes that have ended
	departedBusyMembers []Member    // members of these groups whose handlers still ran, see groupState
}

// groupState is the state of one group.
type groupState struct {
	color    sdk.Color
	lane     string // lane of the group; "" for the base and the coloured groups
	name     string
	wake     wake.Signal
	loopDone chan struct{} // closed when the goroutine that joins and leaves the group has ended

	workCtx context.Context // of the client when the last join began; only that goroutine uses it

	// Guarded by the runner's mu.
	member              Member      // nil: not joined
	inTransition        bool        // a join or a leave is in progress
	pastStats           MemberStats // of earlier memberships
	departedBusyMembers []Member    // members that left while their handlers still ran
	err                 error       // why the last join failed, or why the process cannot leave
	broker              brokerGroupStats

	// members contains the members of a lane's group, if the decision to run it depends on them.
	// nil: not known yet.
	members        atomic.Pointer[[]sdk.Caller]
	hasStaleTopics atomic.Bool // the topics have changed since the member began to join
	// isCoveringOtherColor is set while the other colour has left the group without a member.
	isCoveringOtherColor atomic.Bool
}

// allColors are the colours of the three groups.
var allColors = [...]sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green}

// Run starts a [Runner] that joins the groups of a subscriber. group is the base group and topics
// are its topics. Run returns at once; [Runner.Ready] waits until the groups are joined. The runner
// stops when the client shuts down (sdk.StopMessages). It then leaves all groups, even if no other
// process runs them.
//
// Run is for adapters. A service calls rmq.NewPushConsumer, whose consumer has a runner.
func Run(client *sdk.Client, follower *Follower, group string, topics []string, driver Driver, opts ...RunnerOption) *Runner {
	r := &Runner{
		client: client, follower: follower, driver: driver, group: group, cfg: newRunnerConfig(opts),
		log: client.Logger(), changed: make(chan struct{}), deadLetters: deadLettersOf(client, group), referrals: referralsOf(client, group),
	}
	r.isBroadcasting = r.mode() == Broadcasting
	r.broadcasts = broadcastCallsOf(client, group)
	r.broadcasts.isBroadcasting.Store(r.isBroadcasting)
	r.currentTopics.Store(&topics)
	r.repair.wake = wake.NewSignal()
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.leaveCtx, r.cancelLeave = context.WithCancel(context.Background())
	for _, c := range allColors {
		r.addGroup(&groupState{color: c, name: GroupOf(group, c)})
	}
	r.unsubscribeFuncs = append(r.unsubscribeFuncs, client.Subscribe(func(*sdk.Rules) { r.wakeGroups() }), follower.subscribe(r.wakeGroups))
	r.addLanes()
	r.watchers.Go(r.pollBrokers)
	meter := progressOf(client)
	r.watchers.Go(func() { r.watchProgress(meter) })
	r.watchers.Go(r.watchAbandonedGroups)
	if r.isBroadcasting {
		r.watchers.Go(r.watchCatchUp)
	} else {
		r.watchers.Go(r.answerPreparationRequests)
		r.watchers.Go(r.watchDeadLetterReaders)
	}
	if repairer, ok := driver.(GroupRepairer); ok {
		r.watchers.Go(func() { r.repairGroups(repairer) })
	}
	client.AddPart(inventory.GroupStateSection, sdk.SectionFunc(r.stateSection))
	client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(r.inventory))) // first: a group without it would seem to have no selectors
	client.AddPart(sdk.KindMQ, runnerPart{r})
	if d, ok := driver.(Describer); ok {
		client.AddPart(subscriberSection, subscriberPart{d, r})
	}
	client.OnShutdown(stopphase.Messages, "mq "+group, func(ctx context.Context) error {
		if r.hasStopped.Load() {
			return nil // the caller of Stop has its result
		}
		return r.stop(ctx)
	})
	return r
}

// SetTopics replaces the topics. The process leaves its groups and joins them again, so that the
// driver can apply them.
func (r *Runner) SetTopics(topics []string) {
	if slices.Equal(topics, *r.currentTopics.Swap(new(slices.Clone(topics)))) {
		return
	}
	for _, p := range r.copyGroups() {
		p.hasStaleTopics.Store(true)
	}
	r.wakeGroups()
}

// topics returns the current topics, or none after the runner has stopped.
func (r *Runner) topics() []string {
	if r.hasStopped.Load() {
		return nil
	}
	return *r.currentTopics.Load()
}

// addGroup starts to join and leave a group as needed. The caller holds r.mu or has not published the
// runner yet.
func (r *Runner) addGroup(p *groupState) {
	p.wake, p.loopDone = wake.NewSignal(), make(chan struct{})
	r.groups = append(r.groups, p)
	go r.maintainMembership(p)
}

func (r *Runner) wakeGroups() {
	r.addLanes()
	for _, p := range r.copyGroups() {
		p.wake.Notify()
	}
	r.client.Recheck()
}

// copyGroups returns a copy of the current groups.
func (r *Runner) copyGroups() []*groupState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.groups)
}

// localCaller returns the identity of this process as a member of a group.
func (r *Runner) localCaller() sdk.Caller {
	return r.client.Identity().Caller()
}

// wantedGroups returns which of the three groups the process must run now for at least one of its topics.
func (r *Runner) wantedGroups() (g Groups) {
	rules, history := r.client.Rules(), r.follower.History()
	if rules.IsBarred(r.client.Identity()) {
		return 0
	}
	if r.isBroadcasting {
		if len(r.topics()) > 0 && shouldRunBroadcastConsumer(rules, r.localCaller(), r.hasJoined.Load()) {
			g = GroupsOf(sdk.Neutral)
		}
		return g
	}
	for _, topic := range r.topics() {
		g |= GroupsToRun(rules, r.localCaller(), history, Subscription{r.group, topic})
	}
	return g
}

// mustJoinGroup reports whether the process must run the group now.
func (r *Runner) mustJoinGroup(p *groupState) bool {
	if p.lane != "" {
		return r.mustJoinLaneGroup(p)
	}
	return r.wantedGroups().Has(p.color) || r.isCoveringOtherColor(p)
}

func (r *Runner) member(p *groupState) Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return p.member
}

// updateAndNotify changes a group and wakes the goroutines that wait for a change.
func (r *Runner) updateAndNotify(change func()) {
	r.mu.Lock()
	change()
	close(r.changed)
	r.changed = make(chan struct{})
	r.mu.Unlock()
	r.client.Recheck()
}

// maintainMembership joins and leaves one group until the runner stops.
func (r *Runner) maintainMembership(p *groupState) {
	defer close(p.loopDone)
	for delays := joinBackoff.Start(); r.ctx.Err() == nil; {
		wait, known := r.refreshLaneMembers(p) // wait is 0 if only a change requires the next check
		if !known {
			pause.Until(r.ctx, p.wake, wait)
			continue
		}
		wants, member := r.mustJoinGroup(p), r.member(p)
		switch {
		case wants && member == nil:
			if !r.beginTransition(p, true) {
				continue
			}
			if err := r.join(p); err != nil {
				wait = delays.Next()
				break
			}
			delays.Reset()
			continue
		case member != nil && (p.hasStaleTopics.Load() || p.workCtx.Err() != nil):
			if r.beginTransition(p, wants) {
				r.leaveWithTimeout(p, member)
			}
			continue
		case !wants && member != nil:
			if r.mayLeave(p) {
				if r.beginTransition(p, false) {
					r.leaveWithTimeout(p, member)
				}
				continue
			}
			wait = memberPollInterval
		default:
			r.clearError(p)
			if r.removeEndedLane(p) {
				return
			}
		}
		pause.Until(r.ctx, p.wake, wait)
	}
}

// clearError clears the error of a group that is in the wanted state.
func (r *Runner) clearError(p *groupState) {
	if p.err != nil || p.inTransition { // only this goroutine writes them
		r.updateAndNotify(func() { p.err, p.inTransition = nil, false })
	}
}

// beginTransition marks the start of a join or a leave and returns true, unless the rules no longer require
// it. A reader of newer rules then sees that the change is in progress.
func (r *Runner) beginTransition(p *groupState, join bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p.inTransition = r.mustJoinGroup(p) == join
	return p.inTransition
}

func (r *Runner) join(p *groupState) error {
	ctx, cancel := context.WithTimeout(r.ctx, joinTimeout)
	defer cancel()
	p.hasStaleTopics.Store(false)
	p.workCtx = r.client.WorkContext()
	member, err := r.driver.Join(ctx, p.name, r.newOwnershipCheck(p))
	if err != nil {
		if r.ctx.Err() == nil && (p.err == nil || p.err.Error() != err.Error()) { // only this goroutine writes p.err
			r.log.Error("bluegreen: cannot join a consumer group; retrying", "group", p.name, "error", err)
		}
		if errors.Is(err, ErrNoGroup) {
			r.repair.send()
		}
		r.updateAndNotify(func() { p.err, p.inTransition = err, false })
		return err
	}
	r.log.Info("bluegreen: joined a consumer group", "group", p.name)
	if p.name != r.group && r.mode() == Ordered {
		r.log.Warn("bluegreen: an ordered consumer has several groups, so messages are in order only within each group; run bluegreen mq retire", "group", r.group)
	}
	r.hasJoined.Store(true)
	r.updateAndNotify(func() { p.member, p.err, p.inTransition = member, nil, false })
	return nil
}

// blockers implements Behind of [sdk.Part].
func (r *Runner) blockers(ch *sdk.Channel) (blind []sdk.Blocker) {
	if !ch.Has(r.localCaller().Service) {
		return nil
	}
	blind = r.follower.blockers()
	hasNothingToRead := r.lacksAllTopics()
	r.mu.Lock()
	defer r.mu.Unlock()
	isDrained := r.isDrainedBroadcast()
	r.renewCatchUp(isDrained)
	for _, p := range r.groups {
		switch joined, wants := p.member != nil, r.mustJoinGroup(p); {
		case wants && (r.skipsCatchUp.Load() || hasNothingToRead || isDrained):
		case wants && (!joined || p.inTransition):
			blind = append(blind, wiretext.GroupNotJoined.New(p.name))
			if !joined && p.err != nil {
				blind = append(blind, message.OfError(p.err).InOneLine())
			}
		case wants && r.isCatchingUp(p.member):
			blind = append(blind, wiretext.BroadcastsBehind.New(p.name))
		case !wants && (joined || p.inTransition):
			blind = append(blind, wiretext.GroupNotLeft.New(p.name))
		}
	}
	return blind
}

// Ready blocks until the process knows the rules and the history, and is a member of exactly the
// groups that it must run. If ctx ends first, it returns an error that names the missing groups and
// the cause.
func (r *Runner) Ready(ctx context.Context) error {
	if err := r.follower.Loaded(ctx); err != nil {
		return fmt.Errorf("bluegreen: consumer %s is not ready: read the migration history: %w", r.group, err)
	}
	for {
		r.mu.Lock()
		changed := r.changed
		r.mu.Unlock()
		read := r.client.Rules().Origin() != sdk.NotLoaded // read the origin before the status that depends on the rules
		status := r.Status()
		if read && status.isConverged() {
			return nil
		}
		select {
		case <-changed:
		case <-time.After(memberPollInterval): // the wanted groups may have changed
		case <-ctx.Done():
			err := status.pendingError()
			if !read {
				err = errors.New("the rules have not been loaded yet")
			}
			return fmt.Errorf("bluegreen: consumer %s is not ready: %w", r.group, errors.Join(err, context.Cause(ctx)))
		}
	}
}
