package web

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// snapshot is the result of one round of the poller. It is immutable.
type snapshot struct {
	at       time.Time
	began    time.Time
	problem  string // why the round failed
	channels []*channel
	broken   []string // documents that cannot be read
	messages fact[[]Subscription]
	jobs     fact[[]view.Job]
	traffic  fact[Traffic]
}

// channel is the state of a channel in a snapshot.
type channel struct {
	doc     *sdk.Channel
	release *run.Record // nil: the channel never had one
	board   *view.Board // nil: the channel is idle and no page shows it
	newest  sdk.Color   // see [newestColor]; set only in a release without a plan
	samples []sample
	moments []moment
	from    origin                 // source of the last moment
	backlog backlogs               // of all services
	answers map[string]gate.Answer // by gate
	// unattended is set while no process runs the release.
	unattended bool
	problem    string // why the other fields could not be read
}

func (s *snapshot) channel(name string) *channel {
	i, ok := slices.BinarySearchFunc(s.channels, name, func(c *channel, name string) int { return cmp.Compare(c.doc.Name, name) })
	if !ok {
		return nil
	}
	return s.channels[i]
}

// size returns the number of channels and processes that the round has evaluated.
func (s *snapshot) size() int {
	n := len(s.channels)
	for _, c := range s.channels {
		if c.board != nil {
			n += len(c.board.Processes) + c.board.Others
		}
	}
	return n
}

const (
	// idleInterval is the time between two rounds while no page is open.
	idleInterval = 15 * time.Second
	// pauseFactor is the shortest pause after a round, as a multiple of the round's duration.
	pauseFactor = 9
	// pausePerItem limits that pause, per channel and process. In a small system, a slow round has
	// only waited, usually for the read limit of nacos-sdk-go, and a long pause would freeze the page.
	pausePerItem = 50 * time.Millisecond
	// interest is how long a page counts as open after its last request.
	interest = 20 * time.Second
	// askEvery is the shortest time between two calls of a function from the options.
	askEvery = 5 * time.Second
	// roundLimit bounds one round.
	roundLimit = 30 * time.Second
)

// poller reads documents and reports for all viewers.
type poller struct {
	store *store.Store
	cfg   config
	kick  chan struct{}

	watchers map[string]*view.Watcher // used only by the poller's goroutine
	measures map[string]*measure
	backlogs backlogs
	measured measuredLoads

	messages *reader[[]Subscription]
	jobs     *reader[[]view.Job]
	traffic  *reader[Traffic]
	loads    *reader[map[string]sdk.PerColor[ServiceLoad]]
	work     sync.WaitGroup // calls of the readers

	mu      sync.Mutex
	last    *snapshot
	updated chan struct{}        // closed with the next snapshot
	wanted  map[string]time.Time // end of the interest in a subject
}

func newPoller(s *store.Store, cfg config) *poller {
	p := &poller{
		store: s, cfg: cfg, kick: make(chan struct{}, 1), watchers: map[string]*view.Watcher{}, measures: map[string]*measure{},
		last: &snapshot{}, updated: make(chan struct{}), wanted: map[string]time.Time{},
	}
	p.messages, p.jobs, p.traffic = newReader(cfg.messages, p.wake), newReader(cfg.jobs, p.wake), newReader(cfg.traffic, p.wake)
	p.loads = newReader(cfg.loads, p.wake)
	return p
}

// wake begins the next round now, or after the current one.
func (p *poller) wake() {
	select {
	case p.kick <- struct{}{}:
	default:
	}
}

// run reads until ctx ends, and passes each snapshot to handle.
func (p *poller) run(ctx context.Context, handle func(*snapshot)) {
	defer p.work.Wait()
	for {
		s := p.round(ctx)
		if ctx.Err() != nil {
			return
		}
		p.mu.Lock()
		p.last = s
		close(p.updated)
		p.updated = make(chan struct{})
		p.mu.Unlock()
		handle(s)
		pause := max(p.pace(), min(pauseFactor*time.Since(s.began), time.Duration(s.size())*pausePerItem))
		t := time.NewTimer(pause)
		select {
		case <-ctx.Done():
		case <-p.kick:
		case <-t.C:
		}
		t.Stop()
	}
}

func (p *poller) pace() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(p.wanted, func(_ string, until time.Time) bool { return now.After(until) })
	if len(p.wanted) > 0 {
		return p.cfg.poll
	}
	return idleInterval
}

// want makes the poller read a subject for the next interest period.
func (p *poller) want(subject string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wanted[subject] = time.Now().Add(interest)
}

func (p *poller) isWanted(subject string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.wanted[subject])
}

// get returns the latest snapshot if it satisfies enough, and otherwise waits for one that does.
// When ctx ends, it returns the latest snapshot.
func (p *poller) get(ctx context.Context, enough func(*snapshot) bool) *snapshot {
	for asked := time.Now(); ; {
		p.mu.Lock()
		s, updated := p.last, p.updated
		p.mu.Unlock()
		if enough(s) {
			return s
		}
		if !s.began.After(asked) { // later rounds begin by themselves
			p.wake()
		}
		select {
		case <-ctx.Done():
			return s
		case <-updated:
		}
	}
}

// latest returns the newest snapshot.
func (p *poller) latest() *snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

// since returns a condition that accepts only snapshots of rounds that began after t.
func since(t time.Time) func(*snapshot) bool {
	return func(s *snapshot) bool { return s.began.After(t) }
}

// round reads the data for all open pages.
func (p *poller) round(ctx context.Context) *snapshot {
	s := &snapshot{began: time.Now()}
	defer func() { s.at = time.Now() }()
	s.messages = p.messages.latest(ctx, &p.work, p.isWanted(pageMessages))
	s.jobs = p.jobs.latest(ctx, &p.work, p.isWanted(pageJobs))
	s.traffic = p.traffic.latest(ctx, &p.work, p.isWanted(subjectTraffic))
	p.backlogs = p.backlogs.update(s.messages)
	background := ctx // calls of the readers outlast the round
	ctx, cancel := context.WithTimeout(ctx, roundLimit)
	defer cancel()
	rules, err := p.store.Rules(ctx)
	if err != nil {
		s.problem = view.Line(err)
		return s
	}
	isActive := slices.ContainsFunc(rules.Channels(), (*sdk.Channel).IsActive)
	p.measured = recentLoads(p.loads.latest(background, &p.work, isActive), s.began)
	for _, problem := range rules.Problems() {
		s.broken = append(s.broken, view.Line(problem.Err))
	}
	reports := sync.OnceValues(func() ([]sdk.Report, error) { return p.store.Agents(ctx) })
	seen := map[string]bool{}
	for _, doc := range rules.Channels() {
		seen[doc.Name] = true
		s.channels = append(s.channels, p.channel(ctx, doc, reports))
	}
	slices.SortFunc(s.channels, func(a, b *channel) int { return cmp.Compare(a.doc.Name, b.doc.Name) })
	maps.DeleteFunc(p.watchers, func(name string, _ *view.Watcher) bool { return !seen[name] })
	maps.DeleteFunc(p.measures, func(name string, _ *measure) bool { return !seen[name] })
	return s
}

// channel reads a channel. It reads the processes only during a release or for an open page.
func (p *poller) channel(ctx context.Context, doc *sdk.Channel, reports func() ([]sdk.Report, error)) *channel {
	c := &channel{doc: doc}
	if !doc.IsActive() && !p.isWanted(subjectChannel+doc.Name) {
		delete(p.watchers, doc.Name)
		rec, err := run.NewRunner(p.store).Get(ctx, doc.Name)
		if err != nil && !errors.Is(err, run.ErrNoRelease) {
			c.problem = view.Line(err)
		}
		c.release = rec
		return c
	}
	w := p.watchers[doc.Name]
	if w == nil {
		w = view.NewWatcher(p.store, doc.Name)
		p.watchers[doc.Name] = w
	}
	all, unreadable := reports()
	board, err := w.LookWith(ctx, all, unreadable)
	if err != nil {
		c.problem = view.Line(err)
		return c
	}
	c.doc, c.board, c.release, c.problem = board.Channel, board, board.Release, board.Unattended
	c.unattended = p.isUnattended(ctx, c.release)
	if c.doc.IsActive() && (c.release == nil || c.release.State.Over()) {
		c.newest = newestColor(ctx, p.store, c.doc)
	}
	m := p.measures[doc.Name]
	if m == nil {
		m = &measure{}
		p.measures[doc.Name] = m
		if entries, err := p.store.History(ctx, doc.Name); err == nil {
			m.remember(board.Channel, entries)
		}
	}
	m.take(time.Now(), board, all)
	m.history.take(time.Now(), board.Channel, all, p.backlogs, p.measured)
	c.samples, c.moments, c.backlog = m.samples(), slices.Clip(m.history.moments), p.backlogs
	c.from = m.history.from
	c.answers = answersOf(board.Release, board.Channel, all)
	return c
}

// isUnattended reports whether a release is not over and no process is known to run it.
func (p *poller) isUnattended(ctx context.Context, rec *run.Record) bool {
	if rec == nil || rec.State.Over() {
		return false
	}
	attended, err := run.NewRunner(p.store).HasRunner(ctx, rec)
	return err == nil && !attended
}
