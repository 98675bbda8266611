package sdk

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
)

// Task is running work of this process, see [Activity.Track].
type Task struct {
	shard *taskShard
	slot  int
}

// taskShard is a part of the table of running tasks. The table has several parts, so that
// concurrent requests rarely wait for the same lock.
type taskShard struct {
	mu        sync.Mutex
	slots     []taskSlot
	freeSlots []int    // indexes of unused slots
	_         [64]byte // keeps the next shard out of this cache line
}

type taskSlot struct {
	kind, name string
	isRunning  bool
	mayBeStray bool   // a request that began while the colour got no new work; its trail tells whether it is stray
	onEnd      func() // set when a report has counted the task as a blocker
}

const taskShardCount = 16

// Track counts work as running until [Task.End]. It counts at all times, also outside of releases,
// and does not allocate. If a release begins meanwhile, the work counts as in flight on the colour
// of this process, and a drain that waits for it shows its name.
//
// kind is "" for a request of another process, [KindMQ], [KindJob], or a word of your own. The
// adapters track their requests, messages and runs themselves.
func (a *Activity) Track(kind, name string) Task {
	s := &a.taskShards[rand.Uint32()%taskShardCount]
	s.mu.Lock()
	defer s.mu.Unlock()
	at := len(s.slots)
	if last := len(s.freeSlots) - 1; last >= 0 {
		at, s.freeSlots = s.freeSlots[last], s.freeSlots[:last]
	} else {
		s.slots = append(s.slots, taskSlot{})
		s.freeSlots = slices.Grow(s.freeSlots, len(s.slots))
	}
	s.slots[at] = taskSlot{kind: kind, name: name, isRunning: true, mayBeStray: kind == "" && a.isDraining.Load()}
	return Task{s, at}
}

// End ends the task. Call it exactly once.
func (t Task) End() {
	s := t.shard
	s.mu.Lock()
	onEnd := s.slots[t.slot].onEnd
	s.slots[t.slot] = taskSlot{}
	s.freeSlots = append(s.freeSlots, t.slot)
	s.mu.Unlock()
	if onEnd != nil {
		onEnd()
	}
}

// runningTasks is a summary of the running tasks.
type runningTasks struct {
	count         int64
	nonStrayCount int64
	names         map[string]bool
}

// maxTaskNames is the number of names of running tasks in a report.
const maxTaskNames = 4

// summarizeTasks returns the running tasks. If onEnd is not nil, the result has their names, and each of
// them calls onEnd when it ends.
func (a *Activity) summarizeTasks(onEnd func()) runningTasks {
	r := runningTasks{names: map[string]bool{}}
	for i := range a.taskShards {
		s := &a.taskShards[i]
		s.mu.Lock()
		for j := range s.slots {
			slot := &s.slots[j]
			if !slot.isRunning {
				continue
			}
			if r.count++; !slot.mayBeStray {
				r.nonStrayCount++
			}
			if onEnd != nil && len(r.names) < maxTaskNames {
				r.names[strings.TrimSpace(slot.kind+" "+slot.name)] = true
			}
			if onEnd != nil {
				slot.onEnd = onEnd
			}
		}
		s.mu.Unlock()
	}
	return r
}

// addTasks adds the running tasks to the report about the active channel of this process. Most
// tasks also count by their decisions, so the larger number is valid. Tasks that began before the
// release have no decision.
func (c *Client) addTasks(p *ChannelReport, ch *Channel) {
	own := c.id.Color
	var onEnd func()
	if ch.Closing(own) {
		onEnd = func() { c.reportSignal.Notify() }
	}
	tasks := c.activity.summarizeTasks(onEnd)
	notStray := max(p.InFlight.Of(own)-p.StrayInFlight.Of(own), tasks.nonStrayCount)
	all := max(p.InFlight.Of(own), tasks.count)
	p.InFlight, p.StrayInFlight = p.InFlight.With(own, all), p.StrayInFlight.With(own, all-notStray)
	p.Tasks = slices.Sorted(maps.Keys(tasks.names))
}
