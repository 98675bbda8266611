package mq

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Status is the state of the groups of a [Runner].
type Status struct {
	Group   string // the base group
	Epoch   int64  // epoch of the history that the process follows
	Problem error  // why a newer history was rejected; nil if none was
	Groups  []GroupStatus
}

// GroupStatus is the state of one group.
type GroupStatus struct {
	Name   string
	Color  sdk.Color // [sdk.Neutral] for the base group and for groups of lanes
	Lane   string    // lane of the group; "" for the base and the coloured groups
	Wanted bool      // the process must run the group
	Joined bool
	Err    error // error of the last attempt to join or leave
	Stats  MemberStats

	// The following fields come from the broker. They are updated about every 30 s for groups that
	// exist. Members is -1 until the broker has answered.
	Members    int   // including those without the SDK
	Strangers  int   // members that do not use this SDK
	Backlog    int64 // unconfirmed messages, including messages that the group does not own
	Unattended bool  // the group has a backlog and no member; alert on it
	// Unreadable is why the broker does not return these values, such as a missing permission. nil
	// means that it does. While it is set, Unattended is not known.
	Unreadable error

	inTransition bool // a join or a leave is in progress
}

// brokerGroupStats contains the broker's values for a group.
type brokerGroupStats struct {
	isKnown                        bool
	memberCount, membersWithoutSDK int
	backlog                        int64
	isUnattended                   bool
	isAbandoned                    bool // all members, if any, have the colour of this process
	vacancy                        vacancy
	err                            error
}

// Status returns a copy of the current state.
func (r *Runner) Status() Status {
	s := Status{Group: r.group, Epoch: r.follower.History().Epoch, Problem: r.follower.Problem()}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.groups {
		g := GroupStatus{
			Name: p.name, Color: p.color, Lane: p.lane, Wanted: r.mustJoinGroup(p), Joined: p.member != nil, Err: p.err, Stats: p.pastStats,
			inTransition: p.inTransition || p.member != nil && p.hasStaleTopics.Load(),
			Members:      -1, Strangers: p.broker.membersWithoutSDK, Backlog: p.broker.backlog, Unattended: p.broker.isUnattended, Unreadable: p.broker.err,
		}
		if p.broker.isKnown {
			g.Members = p.broker.memberCount
		}
		if p.member != nil {
			g.Stats = g.Stats.Add(p.member.Stats())
		}
		s.Groups = append(s.Groups, g)
	}
	return s
}

func (s *Status) isConverged() bool {
	for _, g := range s.Groups {
		if g.Wanted != g.Joined || g.inTransition {
			return false
		}
	}
	return true
}

// pendingError returns an error for each group that is not in the wanted state, or nil.
func (s *Status) pendingError() error {
	var errs []error
	for _, g := range s.Groups {
		switch {
		case g.Wanted && (!g.Joined || g.inTransition):
			errs = append(errs, errors.Join(fmt.Errorf("the process has not joined group %s yet", g.Name), g.Err))
		case !g.Wanted && (g.Joined || g.inTransition):
			errs = append(errs, errors.Join(fmt.Errorf("the process has not left group %s yet", g.Name), g.Err))
		}
	}
	return errors.Join(errs...)
}

// pollBrokers periodically reads members and backlog of the existing groups from the broker, and logs an
// error for a group that has messages and no member.
func (r *Runner) pollBrokers() {
	for wait := r.cfg.watchInterval; ; wait = r.cfg.watchInterval + rand.N(r.cfg.watchInterval/4+1) {
		shortest := wait
		for _, p := range r.copyGroups() {
			shortest = min(shortest, p.broker.vacancy.readInterval(wait)) // only this goroutine writes p.broker
		}
		pause.For(r.ctx, shortest)
		if r.ctx.Err() != nil {
			return
		}
		for _, p := range r.copyGroups() {
			now := brokerGroupStats{}
			if r.groupExists(p) && len(r.topics()) > 0 {
				now = r.readGroup(p)
			}
			r.mu.Lock()
			p.broker = now
			r.mu.Unlock()
		}
		r.deadLetters.sample()
		r.client.Recheck() // the driver may have seen further brokers
	}
}

// groupExists reports whether the group exists according to the history.
func (r *Runner) groupExists(p *groupState) bool {
	if p.lane != "" {
		_, there := r.findLane(p)
		return there
	}
	if p.color == sdk.Neutral || r.isBroadcasting {
		return p.color == sdk.Neutral
	}
	h := r.follower.History()
	for _, topic := range r.topics() {
		if sub := (Subscription{r.group, topic}); h.IsOpen(sub) || h.IsPrepared(sub) {
			return true
		}
	}
	return false
}

// readGroup reads the members and the backlog of a group from the broker.
func (r *Runner) readGroup(p *groupState) (now brokerGroupStats) {
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	var backlog, revision int64
	if ch := r.client.Rules().ActiveChannel(r.localCaller().Service); ch != nil {
		revision = ch.Revision
	}
	members, foreign, err := r.driver.Members(ctx, p.name)
	if err == nil {
		backlog, err = r.driver.Backlog(ctx, p.name)
	}
	if err != nil {
		if p.broker.err == nil && r.ctx.Err() == nil { // only this goroutine writes p.broker
			r.log.Warn("bluegreen: cannot read the backlog of a consumer group; unconsumed messages will not be reported", "group", p.name, "error", err)
		}
		return brokerGroupStats{membersWithoutSDK: foreign, err: err} // the members need fewer permissions than the backlog
	}
	now = brokerGroupStats{isKnown: true, memberCount: len(members) + foreign, membersWithoutSDK: foreign, backlog: backlog, isAbandoned: r.hasOnlyOwnColor(members, foreign)}
	if now.isUnattended = now.memberCount == 0 && backlog > 0; now.isUnattended {
		now.vacancy = p.broker.vacancy.next(time.Now(), backlog, revision, 2*r.cfg.watchInterval)
	}
	if now.isUnattended && !p.broker.isUnattended { // only this goroutine writes p.broker
		r.log.Error("bluegreen: messages wait in a consumer group without members", "group", p.name, "backlog", backlog)
	}
	return now
}

// RunnerOption configures [Run].
type RunnerOption interface{ apply(*runnerConfig) }

type runnerOption func(*runnerConfig)

func (o runnerOption) apply(c *runnerConfig) { o(c) }

type runnerConfig struct {
	leaveLimit, watchInterval time.Duration
}

func newRunnerConfig(opts []RunnerOption) runnerConfig {
	c := runnerConfig{leaveLimit: 30 * time.Second, watchInterval: 30 * time.Second}
	for _, o := range opts {
		o.apply(&c)
	}
	return c
}

// WithLeaveLimit sets how long running handlers may take when the process leaves a group. The
// default is 30 s. Messages whose handlers take longer are delivered again. During a shutdown, the
// limit of [sdk.Client.Shutdown] applies instead.
func WithLeaveLimit(d time.Duration) RunnerOption {
	return runnerOption(func(c *runnerConfig) { c.leaveLimit = d })
}

// WithWatchInterval sets the interval at which the runner reads members and backlog of the groups
// from the broker. The default is 30 s.
func WithWatchInterval(d time.Duration) RunnerOption {
	return runnerOption(func(c *runnerConfig) {
		if d > 0 {
			c.watchInterval = d
		}
	})
}
