package progress

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Key identifies a queue in a process. Messages without an order overtake each other, so the calls of all
// queues of their topic count together.
type Key struct {
	Operation string // see [outcome.MessageOperation]
	Group     string // with its colour
	IsOrdered bool
	Broker    string
	QueueID   int
}

// Meter follows the queues of one process. Its methods may be called concurrently.
type Meter struct {
	register sync.Once

	mu          sync.Mutex
	queues      map[Key]*queue
	backlogs    map[string][]Topic // by base group
	isInRelease bool
	report      Report
}

// Of returns the meter of a process. Its first call for a process passes addSection the source of [Section].
func Of(p *process.State, addSection func(func() any)) *Meter {
	m := p.Progress.Get(newMeter)
	m.register.Do(func() {
		p.Outcomes.OnSample.Store(new(m.sample))
		addSection(m.section)
	})
	return m
}

func newMeter() *Meter { return &Meter{queues: map[Key]*queue{}, backlogs: map[string][]Topic{}} }

// SetBacklogs replaces the results of [Backlog.Add] for a base group and its coloured groups.
func (m *Meter) SetBacklogs(baseGroup string, topics []Topic) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.backlogs[baseGroup] = topics; len(topics) == 0 {
		delete(m.backlogs, baseGroup)
	}
}

// Call is a running call of a handler.
type Call struct {
	meter *Meter
	queue *queue
	wait  time.Duration
}

// Begin counts a call until [Call.End]. storedAt is when its message became available; zero: unknown. Begin allocates
// only for a new queue, and reads the clock only in a release.
func (m *Meter) Begin(k Key, storedAt time.Time, isRetry bool) Call {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := Call{meter: m, queue: m.queues[k]}
	if c.queue == nil {
		c.queue = &queue{isOrdered: k.IsOrdered}
		m.queues[k] = c.queue
	}
	c.queue.begin(isRetry)
	if m.isInRelease && !isRetry && !storedAt.IsZero() {
		c.wait = time.Since(storedAt)
	}
	return c
}

// End ends the call. Call it once.
func (c Call) End(hasSucceeded bool) {
	c.meter.mu.Lock()
	defer c.meter.mu.Unlock()
	c.queue.end(hasSucceeded, c.wait)
}

// sample implements [outcome.Recorder.OnSample]. It also runs between releases, so that a baseline shows the queues
// that were stalled before.
func (m *Meter) sample(isInRelease bool) (hasNews bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, topics := time.Now(), map[string]Topic{}
	for k, q := range m.queues {
		q.sample(now)
		if now.Sub(q.activeAt) > queueMemory {
			delete(m.queues, k)
		} else if t := q.describe(now); t.hasDelay() {
			t.Name = outcome.InAnyGroup(k.Operation)
			topics[t.Name] = topics[t.Name].Plus(t)
		}
	}
	for _, all := range m.backlogs {
		for _, t := range all {
			if t.hasDelay() || t.Offered > 0 {
				topics[t.Name] = topics[t.Name].Plus(t)
			}
		}
	}
	last := m.report
	m.isInRelease = isInRelease
	m.report = newReport(slices.Collect(maps.Values(topics)))
	return !slices.Equal(last.Topics, m.report.Topics)
}

func (m *Meter) section() any {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isInRelease {
		return nil
	}
	return m.report
}
