package state

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Subjects that the poller reads only while a page needs them, see [Poller.RequestSubjects].
const (
	SubjectChannel  = "channel/" // followed by the channel's name
	SubjectTraffic  = "traffic"
	SubjectMessages = "messages"
	SubjectJobs     = "jobs"
)

// RefreshTimeout is how long a page waits for new data.
const RefreshTimeout = 5 * time.Second

const (
	// IdlePollInterval is the time between two rounds while no page is open.
	IdlePollInterval = 15 * time.Second
	// pollPauseFactor is the shortest pause after a round, as a multiple of the round's duration.
	pollPauseFactor = 9
	// maxPollPausePerItem limits that pause, per channel and process. In a small system, a slow round has
	// only waited, usually for the read limit of nacos-sdk-go, and a long pause would freeze the page.
	maxPollPausePerItem = 50 * time.Millisecond
	// subjectRequestTTL is how long a page counts as open after its last request.
	subjectRequestTTL = 20 * time.Second
	// minSourceInterval is the shortest time between two calls of a function in [Sources].
	minSourceInterval = 5 * time.Second
	// pollTimeout bounds one round.
	pollTimeout = 30 * time.Second
)

// Poller reads documents and reports for all viewers.
type Poller struct {
	store        *store.Store
	pollInterval time.Duration // while a page is open
	wakeUp       wake.Signal

	reader        *status.Reader // used only by the poller's goroutine
	lastRead      *Snapshot      // the last one without a Problem
	histories     map[string]*channelHistory
	backlogs      Backlogs
	externalLoads ExternalLoads
	outageEnd     time.Time // see [fleet.View.OutageEnd]

	messages    *sourceCache[[]Subscription]
	jobs        *sourceCache[[]status.Job]
	traffic     *sourceCache[Traffic]
	loads       *sourceCache[map[string]sdk.PerColor[ServiceLoad]]
	sourceCalls sync.WaitGroup // calls of the sources

	mu               sync.Mutex
	lastSnapshot     *Snapshot
	snapshotUpdated  chan struct{}        // closed with the next snapshot
	subjectDeadlines map[string]time.Time // end of the interest in a subject
}

// NewPoller returns a poller that reads every interval while a page is open. Start it with
// [Poller.Run].
func NewPoller(s *store.Store, interval time.Duration, sources Sources) *Poller {
	p := &Poller{
		store: s, pollInterval: interval, wakeUp: wake.NewSignal(), reader: status.NewReader(s, pollTimeout), lastRead: &Snapshot{}, histories: map[string]*channelHistory{},
		lastSnapshot: &Snapshot{}, snapshotUpdated: make(chan struct{}), subjectDeadlines: map[string]time.Time{},
	}
	p.messages, p.jobs, p.traffic = newSourceCache(sources.Messages, p.Wake), newSourceCache(sources.Jobs, p.Wake), newSourceCache(sources.Traffic, p.Wake)
	p.loads = newSourceCache(sources.Loads, p.Wake)
	return p
}

// Wake begins the next round now, or after the current one.
func (p *Poller) Wake() { p.wakeUp.Notify() }

// Run reads until ctx ends, and passes each snapshot to handle.
func (p *Poller) Run(ctx context.Context, handle func(*Snapshot)) {
	defer p.sourceCalls.Wait()
	for {
		select {
		case <-p.wakeUp: // this round serves it
		default:
		}
		s := p.Poll(ctx)
		if ctx.Err() != nil {
			return
		}
		p.markOutage(s)
		p.mu.Lock()
		p.lastSnapshot = s
		close(p.snapshotUpdated)
		p.snapshotUpdated = make(chan struct{})
		p.mu.Unlock()
		handle(s)
		delay := max(p.currentInterval(), min(pollPauseFactor*time.Since(s.StartedAt), time.Duration(s.itemCount())*maxPollPausePerItem))
		pause.Until(ctx, p.wakeUp, max(delay, time.Nanosecond)) // 0 would mean no limit
	}
}

func (p *Poller) currentInterval() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(p.subjectDeadlines, func(_ string, until time.Time) bool { return now.After(until) })
	if len(p.subjectDeadlines) > 0 {
		return p.pollInterval
	}
	return IdlePollInterval
}

// RequestSubjects makes the poller read the subjects for the next subjectRequestTTL. A new subject begins a
// round.
func (p *Poller) RequestSubjects(subjects ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, subject := range subjects {
		if !time.Now().Before(p.subjectDeadlines[subject]) {
			p.Wake()
		}
		p.subjectDeadlines[subject] = time.Now().Add(subjectRequestTTL)
	}
}

func (p *Poller) isSubjectRequested(subject string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.subjectDeadlines[subject])
}

// AwaitSnapshot returns the latest snapshot if it satisfies isEnough, and otherwise waits for one that does.
// When ctx ends, it returns the latest snapshot.
func (p *Poller) AwaitSnapshot(ctx context.Context, isEnough func(*Snapshot) bool) *Snapshot {
	for asked := time.Now(); ; {
		p.mu.Lock()
		s, updated := p.lastSnapshot, p.snapshotUpdated
		p.mu.Unlock()
		if isEnough(s) {
			return s
		}
		if !s.StartedAt.After(asked) { // later rounds begin by themselves
			p.Wake()
		}
		select {
		case <-ctx.Done():
			return s
		case <-updated:
		}
	}
}

// LatestSnapshot returns the newest snapshot.
func (p *Poller) LatestSnapshot() *Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastSnapshot
}

// Refresh returns a snapshot that contains all earlier changes. After [RefreshTimeout], it returns the
// latest snapshot.
func (p *Poller) Refresh(ctx context.Context) *Snapshot {
	ctx, cancel := context.WithTimeout(ctx, RefreshTimeout)
	defer cancel()
	return p.AwaitSnapshot(ctx, StartedAfterTime(time.Now()))
}

// RecentSnapshot returns a snapshot with the subjects that is at most three poll intervals old and satisfies
// isEnough, which may be nil. After [RefreshTimeout], it returns the latest snapshot.
func (p *Poller) RecentSnapshot(ctx context.Context, subjects []string, isEnough func(*Snapshot) bool) *Snapshot {
	p.RequestSubjects(subjects...)
	ctx, cancel := context.WithTimeout(ctx, RefreshTimeout)
	defer cancel()
	oldest := time.Now().Add(-3 * p.pollInterval)
	return p.AwaitSnapshot(ctx, func(s *Snapshot) bool {
		return s.StartedAt.After(oldest) && (s.Problem != nil || isEnough == nil || isEnough(s))
	})
}
