package sdk

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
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
	startedAt  time.Time
	decided    Decided // nil: the task has no decisions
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
func (a *Activity) Track(kind, name string) Task { return a.TrackDecided(kind, name, nil) }

// KindCall is the kind of a call that stays open after its response has begun, such as a stream. It
// counts as in flight only by its decisions.
const KindCall = "call"

// Decided is work that counts as in flight by its decisions. Adapters implement it. Its methods may be
// called concurrently, also after the work has ended.
type Decided interface {
	// Decisions returns the decisions by which the work counts.
	Decisions() []Decision
	// LeaveColor is called every second while a colour is drained, if the work counts on that colour
	// and has run for 10 s. Work that does not need the colour stops counting on it.
	LeaveColor(ch *Channel, color Color)
}

// TrackDecided works like Track. A drain also shows the name if the work counts on its colour by a
// decision, in any process. work may be nil.
func (a *Activity) TrackDecided(kind, name string, work Decided) Task {
	now := time.Now()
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
	s.slots[at] = taskSlot{kind: kind, name: name, startedAt: now, decided: work, isRunning: true, mayBeStray: kind == "" && a.isDraining.Load()}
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

// runningTasks returns a copy of the running tasks. If onEnd is not nil, each of them calls it when it ends.
func (a *Activity) runningTasks(onEnd func()) (tasks []taskSlot) {
	for i := range a.taskShards {
		s := &a.taskShards[i]
		s.mu.Lock()
		for j := range s.slots {
			if slot := &s.slots[j]; slot.isRunning {
				if onEnd != nil {
					slot.onEnd = onEnd
				}
				tasks = append(tasks, *slot)
			}
		}
		s.mu.Unlock()
	}
	return tasks
}

func (t *taskSlot) isDecidedFor(channel string, color Color) bool {
	if t.decided == nil {
		return false
	}
	d, _ := Find(t.decided.Decisions(), channel)
	return d.Color == color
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
	var all, notStray int64
	tasks := c.activity.runningTasks(onEnd)
	for _, t := range tasks {
		if t.kind == KindCall && t.decided != nil {
			continue
		}
		if all++; !t.mayBeStray {
			notStray++
		}
	}
	notStray, all = max(p.InFlight.Of(own)-p.StrayInFlight.Of(own), notStray), max(p.InFlight.Of(own), all)
	p.InFlight, p.StrayInFlight = p.InFlight.With(own, all), p.StrayInFlight.With(own, all-notStray)
	if ch.Closing(own) {
		p.nameOldestTasks(tasks)
	}
}

// addDecidedTasks names the tasks that count on a closing colour, in a process outside the channel.
func (c *Client) addDecidedTasks(p *ChannelReport, ch *Channel) {
	for _, color := range Colors {
		if ch.Closing(color) && p.InFlight.Of(color) > 0 {
			p.nameOldestTasks(slices.DeleteFunc(c.activity.runningTasks(nil), func(t taskSlot) bool { return !t.isDecidedFor(ch.Name, color) }))
		}
	}
}

// maxTaskNames is the number of names of running tasks in a report.
const maxTaskNames = 4

// nameOldestTasks sets Tasks and TaskStarts. It sorts tasks.
func (p *ChannelReport) nameOldestTasks(tasks []taskSlot) {
	slices.SortFunc(tasks, func(a, b taskSlot) int { return cmp.Or(a.startedAt.Compare(b.startedAt), cmp.Compare(a.name, b.name)) })
	for _, t := range tasks {
		if len(p.Tasks) == maxTaskNames {
			return
		}
		if name := strings.TrimSpace(t.kind + " " + t.name); !slices.Contains(p.Tasks, name) {
			p.Tasks, p.TaskStarts = append(p.Tasks, name), append(p.TaskStarts, t.startedAt.Unix())
		}
	}
}

// minLongTaskAge is the age from which a task may leave its colour. Shorter streams keep it like any request.
const minLongTaskAge = 10 * time.Second

// releaseLongTasks asks long tasks to leave the colours that are being drained.
func (c *Client) releaseLongTasks(now time.Time) {
	for _, ch := range c.Rules().Channels() {
		for _, color := range Colors {
			if !ch.getsNoNewWork(color) || c.activity.Counter(ch.Name).InFlight(color) == 0 {
				continue
			}
			for _, t := range c.activity.runningTasks(nil) {
				if now.Sub(t.startedAt) >= minLongTaskAge && t.isDecidedFor(ch.Name, color) {
					t.decided.LeaveColor(ch, color)
				}
			}
		}
	}
}
