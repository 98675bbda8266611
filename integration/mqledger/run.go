package mqledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/mq"
)

// Config configures [Run].
type Config struct {
	// Nodes is the number of members of each group.
	Nodes int
	// Groups are the consumer groups of the subscription.
	Groups []string
	// Driver returns the driver for the membership of one node in one group. Its message handler
	// must call handled with the key of each received message.
	Driver func(node int, group string, handled func(key string)) (mq.Driver, error)
	// Judge returns the function that decides whether a group owns a message.
	Judge func(group string) mq.Judge

	// Producers is the number of goroutines that send. Messages is the total number of messages.
	// Pause is the pause of each producer between two messages.
	Producers, Messages int
	Pause               time.Duration
	// Send sends one message and returns the group that owns it, or "" if this is unknown. It is
	// called concurrently.
	Send func(ctx context.Context, key string) (owner string, err error)

	// Churn is the interval at which members leave and join again, one after the other, while
	// messages are sent. 0 means never.
	Churn time.Duration
	// LeaveLimit is the maximum time for a member to leave. The default is 2 minutes.
	LeaveLimit time.Duration
	// Quiet is the time without handled messages after which missing ones count as lost. The
	// default is 2 minutes.
	Quiet time.Duration
}

// Report contains the results of a run.
type Report struct {
	Counts
	// Stats contains the sums over all memberships that have ended.
	Stats mq.MemberStats
	// Joins and Leaves count memberships. Forced counts those for which Leave returned an error.
	Joins, Leaves, Forced int
	// LongestLeave is the maximum duration of a Leave.
	LongestLeave time.Duration
	// Took is the time from the first message until the last one was handled.
	Took time.Duration
}

// pollInterval is the interval at which the ledger is checked.
const pollInterval = 20 * time.Millisecond

// loadRun is the state of one run.
type loadRun struct {
	cfg    Config
	ledger Ledger

	mu     sync.Mutex // guards report
	report Report
}

// membership is one membership of a node, which may be vacant.
type membership struct {
	group  string
	driver mq.Driver
	member mq.Member
}

// Run joins all members, sends all messages, waits until they have been handled, and removes all
// members. It returns an error if the run itself failed or was cancelled. The report contains the
// results of the messages in both cases.
func Run(ctx context.Context, cfg Config) (Report, error) {
	if cfg.Nodes < 1 || len(cfg.Groups) == 0 || cfg.Producers < 1 || cfg.Messages < 1 {
		return Report{}, errors.New("mqledger: the configuration needs at least one node, group, producer and message")
	}
	if cfg.LeaveLimit <= 0 {
		cfg.LeaveLimit = 2 * time.Minute
	}
	if cfg.Quiet <= 0 {
		cfg.Quiet = 2 * time.Minute
	}
	r := &loadRun{cfg: cfg}
	err := r.execute(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Counts = r.ledger.Count()
	return r.report, err
}

func (r *loadRun) execute(ctx context.Context) error {
	seats, err := r.joinAllMembers(ctx)
	defer func() {
		for node := range slices.Chunk(seats, len(r.cfg.Groups)) {
			var all sync.WaitGroup
			for _, s := range node {
				all.Go(func() { r.leaveGroup(ctx, s) })
			}
			all.Wait()
		}
	}()
	if err != nil {
		return err
	}
	begin := time.Now()
	sending, done := context.WithCancel(ctx)
	churned := make(chan error, 1)
	go func() { churned <- r.churnMembers(sending, seats) }()
	r.sendAllMessages(ctx)
	done()
	if err := <-churned; err != nil {
		return err
	}
	err = r.ledger.Await(ctx, r.cfg.Quiet)
	r.mu.Lock()
	r.report.Took = time.Since(begin)
	r.mu.Unlock()
	return err
}

// joinAllMembers joins all members. If it returns an error, it also returns the members that have
// joined.
func (r *loadRun) joinAllMembers(ctx context.Context) ([]*membership, error) {
	var seats []*membership
	for node := range r.cfg.Nodes {
		for _, group := range r.cfg.Groups {
			driver, err := r.cfg.Driver(node, group, func(key string) { r.ledger.Handled(key, group) })
			if err != nil {
				return seats, fmt.Errorf("mqledger: failed to create the driver of node %d for group %q: %w", node, group, err)
			}
			s := &membership{group: group, driver: driver}
			if err := r.joinGroup(ctx, s); err != nil {
				return seats, fmt.Errorf("mqledger: node %d failed to join group %q: %w", node, group, err)
			}
			seats = append(seats, s)
		}
	}
	return seats, nil
}

func (r *loadRun) joinGroup(ctx context.Context, s *membership) error {
	member, err := s.driver.Join(ctx, s.group, r.cfg.Judge(s.group))
	if err != nil {
		return err
	}
	s.member = member
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Joins++
	return nil
}

// leaveGroup ends a membership, even after the end of ctx.
func (r *loadRun) leaveGroup(ctx context.Context, s *membership) {
	if s.member == nil {
		return
	}
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.LeaveLimit)
	defer cancel()
	begin := time.Now()
	err := s.member.Leave(limited)
	took := time.Since(begin)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Leaves++
	if err != nil {
		r.report.Forced++
	}
	r.report.LongestLeave = max(r.report.LongestLeave, took)
	r.report.Stats = r.report.Stats.Add(s.member.Stats())
	s.member = nil
}

// churnMembers makes the members leave and join again, one after the other, until ctx ends. It retries
// failed joins, for example while the broker is down.
func (r *loadRun) churnMembers(ctx context.Context, seats []*membership) error {
	if r.cfg.Churn <= 0 {
		return nil
	}
	tick := time.NewTicker(r.cfg.Churn)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		s := seats[i%len(seats)]
		r.leaveGroup(ctx, s)
		if err := r.rejoinWithRetry(ctx, s); err != nil {
			return err
		}
	}
}

// rejoinWithRetry joins again, with retries. It returns an error only after the duration of Quiet.
func (r *loadRun) rejoinWithRetry(ctx context.Context, s *membership) error {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.Quiet)
	defer cancel()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		err := r.joinGroup(limited, s)
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-limited.Done():
			return fmt.Errorf("mqledger: failed to rejoin group %q: %w", s.group, err)
		}
	}
}

// sendAllMessages sends all messages, each with a unique key.
func (r *loadRun) sendAllMessages(ctx context.Context) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range r.cfg.Producers {
		all.Go(func() {
			for ctx.Err() == nil {
				n := next.Add(1)
				if n > int64(r.cfg.Messages) {
					return
				}
				r.sendMessage(ctx, fmt.Sprintf("m%07d", n))
				sleepWithContext(ctx, r.cfg.Pause)
			}
		})
	}
	all.Wait()
}

func (r *loadRun) sendMessage(ctx context.Context, key string) {
	owner, err := r.cfg.Send(ctx, key)
	if err != nil {
		r.ledger.Doubtful(key)
		return
	}
	r.ledger.Sent(key, owner)
}

func sleepWithContext(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
