package worker

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/standin"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// memberLists is the part of [job.Coordinator] that workers use.
type memberLists interface {
	Join(ctx context.Context, list string, m job.Member) (leave func(context.Context) error, err error)
	Members(ctx context.Context, list string) ([]job.Member, error)
	WatchMembers(list string, changed func()) (stop func(), err error)
}

const (
	requestTimeout = 5 * time.Second
	// finalLeaveTimeout is short, because the end of the connection removes the process too.
	finalLeaveTimeout = time.Second
)

var errNotListed = errors.New("this process is not in the member list yet")

// membership keeps the process in the member list of a worker during a release, and gives the runner its peers. Only
// one goroutine uses it.
type membership struct {
	runner  *runner
	lists   memberLists
	list    string
	changed wake.Signal

	leaveList    func(context.Context) error // nil: not joined
	isLeaving    bool                        // leaveList has failed, and may have had its effect
	stopWatching func()                      // nil: not watching
	vacancy      standin.Vacancy

	successes    int64     // of the runner, at lastProgress
	lastProgress time.Time // zero: the old code does not depend on this process
}

func newMembership(r *runner, lists memberLists) *membership {
	list := inventory.WorkerListPrefix + strings.ReplaceAll(r.self.Service, "/", "_") + "." + r.name
	return &membership{runner: r, lists: lists, list: list, changed: wake.NewSignal()}
}

// follow reconciles until ctx ends. Between releases it sends no requests.
func (m *membership) follow(ctx context.Context) {
	r := m.runner
	defer r.client.Subscribe(func(*sdk.Rules) { m.changed.Notify() })()
	for retries, isLogged := restartBackoff.Start(), false; ctx.Err() == nil; {
		next, err := m.reconcile(ctx)
		if err == nil {
			retries.Reset()
			isLogged = false
		} else if next = retries.Next(); !isLogged && ctx.Err() == nil && !errors.Is(err, errNotListed) {
			r.log.Warn("bluegreen: failed to update the member list of a worker; keeping the last one", "list", m.list, "error", err)
			isLogged = true
		}
		pause.Until(ctx, m.changed, next)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalLeaveTimeout)
	defer cancel()
	_ = m.leave(ctx)
}

// reconcile returns the delay until the next check; 0 means to wait for new rules.
func (m *membership) reconcile(ctx context.Context) (next time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r := m.runner
	ch := activeChannel(r.client.Rules(), r.self)
	if m.isStalled(ch, time.Now()) {
		return standin.CheckInterval, m.leave(ctx)
	}
	if ch == nil {
		m.vacancy = standin.Vacancy{}
		r.update(func() { r.peers = peers{} })
		return 0, m.leave(ctx)
	}
	p, err := m.joinAndCount(ctx)
	isAbsent := p.otherColor == 0 && ch.StageOf(r.self.Color.Other()) == sdk.Full && !lacksWorker(ch, r.self.Color.Other(), r.self.Service, r.group)
	if p.isVacant = m.vacancy.Observe(time.Now(), isAbsent, err); err != nil {
		return 0, err
	}
	var standsIn bool
	r.update(func() {
		wasWanted := r.isWanted()
		r.peers = p
		standsIn = !wasWanted && r.isWanted() && p.otherColor == 0 && (p.isVacant || ch.Closing(r.self.Color))
	})
	if standsIn {
		r.log.Warn("bluegreen: this worker is missing or stalled on the other colour; running its loop here until that colour recovers")
	}
	return standin.CheckInterval, nil
}

// isStalled reports whether the old code has left all work to this colour, and this process has finished no item for a
// while. It then leaves the list, and the old loops return when the last new process has left. A loop that fails or
// hangs would otherwise stop the queue until an operator answers.
func (m *membership) isStalled(ch *sdk.Channel, now time.Time) bool {
	r := m.runner
	if newCode, part := ch.RampOf(sdk.KindMQ, r.self.Service, r.group); newCode != r.self.Color || part < 1 {
		m.lastProgress = time.Time{}
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.lastProgress.IsZero() || r.successes != m.successes {
		m.lastProgress, m.successes = now, r.successes
	}
	return now.Sub(m.lastProgress) >= standin.MinVacancyDuration
}

func (m *membership) joinAndCount(ctx context.Context) (p peers, err error) {
	self := m.runner.self
	if m.isLeaving {
		if err := m.leave(ctx); err != nil {
			return p, err
		}
	}
	if m.stopWatching == nil {
		if m.stopWatching, err = m.lists.WatchMembers(m.list, m.changed.Notify); err != nil {
			return p, err
		}
	}
	if m.leaveList == nil {
		if m.leaveList, err = m.lists.Join(ctx, m.list, job.Member{ID: self.Boot, Color: self.Color, Version: self.Version, Host: self.Host}); err != nil {
			return p, err
		}
	}
	members, err := m.lists.Members(ctx, m.list)
	if p = countPeers(members, self); err == nil && !p.isKnown() {
		err = errNotListed
	}
	return p, err
}

func (m *membership) leave(ctx context.Context) error {
	if m.stopWatching != nil {
		m.stopWatching()
		m.stopWatching = nil
	}
	if m.leaveList == nil {
		return nil
	}
	err := m.leaveList(ctx)
	if m.isLeaving = err != nil; !m.isLeaving {
		m.leaveList = nil
	}
	return err
}
