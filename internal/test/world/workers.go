package world

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/worker"
)

const (
	taskInterval     = 250 * ms // between two tasks
	taskPollInterval = time.Second
	taskLease        = 30 * time.Second
	refreshInterval  = 30 * time.Second

	stalledQueue = "queue without a worker"
	staleCache   = "call before the refresh"
)

// taskQueue is the queue of another library. The processes of the last service compete for its tasks, and each
// refreshes a cache. Its producer has no SDK.
type taskQueue struct {
	world *world

	mu       sync.Mutex
	nextTask time.Time
	open     []*task // fetched and not finished
}

type task struct{ dueAt time.Time }

func newTaskQueue(w *world) workload {
	return &taskQueue{world: w, nextTask: w.appliedAt.Add(-leadTime)}
}

func (*taskQueue) planLines(string) string { return "" }

func (q *taskQueue) start(p *process) error {
	if p.host.service != q.world.lastService() {
		return nil
	}
	return errors.Join(q.startCache(p), worker.Add(p, "mail", func(ctx context.Context, w *worker.Worker) error {
		for pause.For(ctx, q.world.random.between(ms, 2*taskPollInterval)) {
			q.handleDueTasks(ctx, p, w)
		}
		return nil
	}))
}

func (q *taskQueue) handleDueTasks(ctx context.Context, p *process, w *worker.Worker) {
	for ctx.Err() == nil && p.ctx.Err() == nil {
		t := q.fetch()
		if t == nil {
			return
		}
		if w.Do(ctx, func(context.Context) error {
			if status := p.work("worker", nil); status != http.StatusOK {
				return errors.New(http.StatusText(status))
			}
			return nil
		}) == nil {
			withLock(&q.mu, func() { q.open = slices.DeleteFunc(q.open, func(other *task) bool { return other == t }) })
		}
	}
}

// fetch leases a task that is due, or returns nil.
func (q *taskQueue) fetch() *task {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	if q.nextTask.Before(now) {
		q.open, q.nextTask = append(q.open, &task{q.nextTask}), q.nextTask.Add(taskInterval)
	}
	for _, t := range q.open {
		if t.dueAt.Before(now) {
			t.dueAt = now.Add(taskLease)
			return t
		}
	}
	return nil
}

// startCache checks that no call of an orderly release meets a cache that was paused. A process that stops serves its
// last calls without a refresh; see [worker.Refresh].
func (q *taskQueue) startCache(p *process) error {
	var loadedAt time.Time
	p.onCall = append(p.onCall, func(context.Context) {
		q.mu.Lock()
		defer q.mu.Unlock()
		if time.Since(loadedAt) > refreshInterval && p.terminated.Err() == nil && !q.world.judge.hasSeenFault.Load() {
			q.world.judge.breaks(staleCache, "%v serves with a cache of %s", p, loadedAt.Format(time.TimeOnly))
		}
	})
	return worker.Refresh(p, "prices", refreshInterval, func(context.Context) error {
		withLock(&q.mu, func() { loadedAt = time.Now() })
		return nil
	})
}

func (q *taskQueue) oldestWait() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	return time.Since(q.nextTask)
}

func (q *taskQueue) judgeEnd() {
	q.mu.Lock()
	defer q.mu.Unlock()
	isBad := q.world.badCode.Load() != nil && q.world.record.Load().State.Status == record.Completed
	if delay := time.Since(q.nextTask); delay > taskLease && !isBad {
		q.world.judge.breaks(stalledQueue, "the oldest task has waited for %v", delay)
	}
}
