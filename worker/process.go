package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// process owns the goroutines of all workers of a client. They stop together, so each has the whole time limit.
type process struct {
	ctx        context.Context // ends when the shutdown ends the loops
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	mu      sync.Mutex // also orders the start of goroutines and the end of ctx
	runners []*runner
}

// start adds the worker to the process and to its reports.
func (r *runner) start(app App) error {
	p := r.client.Process().Workers.Get(func() *process {
		ctx, cancel := context.WithCancel(context.Background())
		return &process{ctx: ctx, cancel: cancel}
	})
	if err := p.add(r); err != nil || r.isRefresh {
		return err
	}
	if lists, ok := app.(memberLists); ok { // tests bring their own
		p.followMembers(r, lists)
		return nil
	}
	if r.client.Process().Mode.IsLocal { // the only process needs no member list
		return nil
	}
	app.OnNacos(func(cfg nacos.Config) error {
		if lists, err := jobnacos.Shared(r.client, cfg); err != nil {
			r.log.Error("bluegreen: a worker has no member list, so it cannot follow the share or stand in for the other colour", "error", err)
		} else {
			p.followMembers(r, lists)
		}
		return nil
	})
	return nil
}

func (p *process) add(r *runner) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.runners) == 0 {
		r.client.OnShutdown(stopphase.Messages, "workers", p.stop)
	}
	if r.client.State().Leaving {
		return fmt.Errorf("worker %q: the process is stopping", r.name)
	}
	if slices.ContainsFunc(p.runners, func(other *runner) bool { return other.name == r.name }) {
		return fmt.Errorf("worker %q: this process already has a worker with that name", r.name)
	}
	p.runners = append(p.runners, r)
	r.client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(r.inventory)))
	r.client.AddPart(cutwork.Section, sdk.SectionFunc(r.cutSection))
	r.client.AddPart(sdk.KindMQ, r)
	p.goroutines.Go(r.supervise)
	return nil
}

func (p *process) followMembers(r *runner, lists memberLists) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() == nil {
		r.update(func() { r.hasMemberList = true })
		p.goroutines.Go(func() { newMembership(r, lists).follow(p.ctx) })
	}
}

// stop ends all loops after the jobs, and waits for the loops and their items. When ctx ends, it cancels the items and
// names their workers.
func (p *process) stop(ctx context.Context) (err error) {
	p.mu.Lock()
	runners := p.runners
	p.mu.Unlock()
	var waits sync.WaitGroup
	for _, r := range runners {
		waits.Go(func() {
			r.awaitJobs(ctx)
			r.update(func() { r.isStopping = true })
		})
	}
	waits.Wait()
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()
	stopped := make(chan struct{})
	go func() { p.goroutines.Wait(); close(stopped) }()
	select {
	case <-stopped:
		return nil
	case <-ctx.Done():
	}
	for _, r := range runners {
		r.update(func() {
			for _, w := range r.calls {
				w.cancelItems(context.Cause(ctx))
				err = errors.Join(err, fmt.Errorf("%s has not stopped (running items: %d): %w", r.group, w.runningItems, context.Cause(ctx)))
			}
		})
	}
	return err
}

// awaitJobs blocks while a job of the process runs, because the job may feed the worker. It returns in time for the
// last items: they keep a quarter of the time until the deadline of ctx, and the duration of the slowest recent item.
func (r *runner) awaitJobs(ctx context.Context) {
	jobsEnded := r.client.Process().JobRuns.Close()
	deadline, hasDeadline := ctx.Deadline()
	end := deadline.Add(-time.Until(deadline) / 4)
	for !hasDeadline || time.Until(end) > r.slowestItemDuration() {
		select {
		case <-jobsEnded:
			return
		case <-ctx.Done():
			return
		case <-time.After(transitionPollInterval):
		}
	}
}

func (r *runner) slowestItemDuration() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.slowestItem
}

// update changes the state of the runner and makes it reconcile.
func (r *runner) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	r.changed.Notify()
}
