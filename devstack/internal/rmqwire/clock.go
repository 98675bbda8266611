package rmqwire

import (
	"container/heap"
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// clock is the server's own clock: the machine's clock plus an offset that tests can change. Its
// agenda contains functions to call at a later time. A change of the offset also affects them.
type clock struct {
	mu           sync.Mutex
	offset       time.Duration
	tasks        taskHeap
	lastSequence uint64
	wake         wake.Signal // signals that the agenda or the offset has changed
}

func newClock() *clock { return &clock{wake: wake.NewSignal()} }

func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.offset)
}

func (c *clock) advance(d time.Duration) {
	c.mu.Lock()
	c.offset += d
	c.mu.Unlock()
	c.wake.Notify()
}

// schedule schedules a call of do by run at the clock's time t. Calls with equal times run in the order
// in which they were scheduled.
func (c *clock) schedule(t time.Time, do func()) {
	c.mu.Lock()
	c.lastSequence++
	heap.Push(&c.tasks, scheduledTask{t, c.lastSequence, do})
	c.mu.Unlock()
	c.wake.Notify()
}

// run calls the functions that are due, one after the other, until ctx ends.
func (c *clock) run(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		do, wait := c.popDueTask()
		if do != nil {
			do()
			continue
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-c.wake:
		case <-ctx.Done():
			return
		}
	}
}

// popDueTask removes and returns the first function of the agenda if it is due. Otherwise it returns the
// time to wait.
func (c *clock) popDueTask() (do func(), wait time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.tasks) == 0 {
		return nil, time.Hour
	}
	if wait := c.tasks[0].dueAt.Sub(time.Now().Add(c.offset)); wait > 0 {
		return nil, wait
	}
	return heap.Pop(&c.tasks).(scheduledTask).run, 0
}

type scheduledTask struct {
	dueAt    time.Time
	sequence uint64
	run      func()
}

// taskHeap implements [heap.Interface].
type taskHeap []scheduledTask

func (a taskHeap) Len() int { return len(a) }
func (a taskHeap) Less(i, j int) bool {
	if a[i].dueAt.Equal(a[j].dueAt) {
		return a[i].sequence < a[j].sequence
	}
	return a[i].dueAt.Before(a[j].dueAt)
}
func (a taskHeap) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *taskHeap) Push(x any)   { *a = append(*a, x.(scheduledTask)) }
func (a *taskHeap) Pop() any {
	last := len(*a) - 1
	x := (*a)[last]
	(*a)[last] = scheduledTask{}
	*a = (*a)[:last]
	return x
}
