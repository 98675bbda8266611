package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Client follows the traffic rules for one process. Create one with [NewClient] and share it; all
// methods may be called concurrently.
//
// A coloured process starts closed: until the process has read the rules once, adapters register
// it disabled and start neither consumers nor jobs.
//
// A client has one goroutine that checks documents, publishes snapshots and asks the parts, and one
// for each subscriber. With a reporter it has two more, for reports and for the load in them.
// [Client.Shutdown] ends all of them.
type Client struct {
	id             Identity
	source         Source
	cfg            config
	follower       *follow.Follower
	activity       Activity
	process        *process.State
	samplingMu     sync.Mutex // held by sampleOutcomes
	rules          atomic.Pointer[Rules]
	rulesChanged   atomic.Pointer[chan struct{}] // closed when rules is replaced
	sourceOpenedAt atomic.Pointer[time.Time]     // when the source became readable; nil: it is not yet
	rulesLoaded    chan struct{}                 // closed once the origin is not NotLoaded
	stats          stats
	workDeadline   workDeadline

	mu                 sync.Mutex
	channelsToRefresh  map[string]bool  // channels to load again
	requestedRevisions map[string]int64 // channel → newest revision passed to Refresh
	parts              []namedPart
	shutdownHooks      []shutdownHook
	subscriptions      map[int]*subscription
	nextSubscriptionID int
	isShuttingDown     bool
	channelReports     map[string]ChannelReport // newest result of checkConvergence
	convergedRevisions map[string]int64         // channel → last revision at which the process had converged
	loadByChannel      map[string]Load          // newest measurement
	requestsPerSecond  float64                  // newest measurement
	lastReport         sentReport               // the last report
	observations       Sights                   // newest observations of the parts
	connectionStates   Links
	drainStarted       chan struct{} // see Draining

	reportSignal wake.Signal // wakes the report loop

	shutdownStarted   chan struct{} // closed when Shutdown begins
	stopped           chan struct{} // closed when Shutdown has finished
	isMainWaiting     atomic.Bool   // the goroutine of main has called Run
	isStoppingServers bool          // guarded by mu; see Draining
	stopErr           error         // result of Shutdown; valid once stopped is closed
	finalReportSent   chan struct{} // closed when the final report has been sent
	cancel            context.CancelFunc
	wg                sync.WaitGroup

	// Owned by the run loop.
	state                *ruleState
	publishedVersion     int      // version of state that the published snapshot was built from
	sectionChangeKeys    []string // result of addSections at the last recheck
	isLastGoodUnwritable bool     // the last attempt to write the last-good file failed
	sourceOutage         outageLog
}

// sentReport is a report that the reporter has accepted.
type sentReport struct {
	Report
	outcomeCount int64 // the recorder's total before the report was built
	promptCount  int64 // its prompt total at that time
}

type namedPart struct {
	name string
	part Part
}

type stats struct {
	snapshotsApplied, documentsRefused, reports, reportErrors, panics, loadErrors atomic.Int64
}

// Stats counts events in the life of a [Client].
type Stats struct {
	Applied      int64 // snapshots published
	Refused      int64 // documents that were rejected
	Reports      int64 // agent reports sent
	ReportErrors int64
	LoadErrors   int64 // failed attempts to read the source
	Panics       int64 // subscribers and parts that panicked
}

// NewClient starts to follow the rules in source for the process id. It does not wait for the
// source; see [Client.WaitLoaded].
//
// A service calls bluegreen.Start instead, and gets its client from App.Client. NewClient is for tests,
// and for a tool or an adapter that needs only the rules.
func NewClient(id Identity, source Source, opts ...Option) (*Client, error) {
	if id.Service == "" {
		return nil, errors.New("bluegreen: the identity has no service name")
	}
	if id.Color > Green {
		return nil, fmt.Errorf("bluegreen: %w %d", ErrUnknownColor, id.Color)
	}
	if err := validateLaneAndColor(id.Color, id.Lane); err != nil {
		return nil, fmt.Errorf("bluegreen: %w", err)
	}
	if source == nil {
		return nil, errors.New("bluegreen: the source of the rules is nil; pass one to NewClient")
	}
	if id.Boot == "" {
		id.Boot = newBootID()
	}
	if id.Start.IsZero() {
		id.Start = time.Now()
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &Client{
		id: id, source: source, cfg: newConfig(id, opts),
		rulesLoaded: make(chan struct{}), channelsToRefresh: map[string]bool{},
		requestedRevisions: map[string]int64{}, subscriptions: map[int]*subscription{}, channelReports: map[string]ChannelReport{}, convergedRevisions: map[string]int64{}, loadByChannel: map[string]Load{},
		reportSignal: wake.NewSignal(), cancel: cancel,
		shutdownStarted: make(chan struct{}), finalReportSent: make(chan struct{}), stopped: make(chan struct{}), drainStarted: make(chan struct{}),
		sourceOutage: outageLog{startMessage: "bluegreen: the rules cannot be read", endMessage: "bluegreen: the rules can be read again"},
	}
	c.follower = follow.New(follow.Config{
		Source: source, Logger: c.cfg.logger, RetryFirst: firstRetryDelay, RetryMax: maxRetryDelay,
		Interval: func() time.Duration { return c.cfg.minPollInterval + c.cfg.jitter(c.cfg.minPollInterval) },
		Apply:    c.applyPushes, Read: c.readOutdatedDocuments, Done: c.finishReadRound,
	})
	c.process = process.NewState(c.cfg.logger)
	c.process.ListDemand.OnRaise = c.follower.Wake
	c.process.SavedDocuments.ReadLastGoodFile = func() map[string]string { return c.lastGoodFileIfSameSource().Documents }
	c.process.SavedDocuments.LastGoodPath = c.cfg.lastGoodPath
	c.activity.onBusyChange = c.onActivityChange
	c.workDeadline.renewContext()
	changed := make(chan struct{})
	c.rulesChanged.Store(&changed)
	c.rules.Store(NewRules(NotLoaded, Index{}, nil))
	fallback, err := readLastGood(c.cfg.lastGoodPath)
	if err != nil {
		c.cfg.logger.Warn("bluegreen: failed to read the last-good rules file", "error", err)
	}
	c.state = newRuleState(fallback)
	c.state.service, c.state.listDemand = id.Service, c.process.ListDemand
	opened := sourceOpenedSignal(source)
	select {
	case <-opened:
		c.markSourceOpen()
	default:
	}
	c.wg.Go(func() {
		select {
		case <-opened:
		case <-ctx.Done():
			return
		}
		c.markSourceOpen()
		if c.cfg.reporter != nil {
			c.wg.Go(func() { c.reportLoop(ctx) })
			c.wg.Go(func() { c.loadLoop(ctx) })
		}
		c.run(ctx)
	})
	return c, nil
}

// Opener is a [Source] that learns its location only after [NewClient]. Until the channel
// returned by Opened is closed, the client reads nothing and reports nothing. The client's
// timeouts start when the channel is closed.
type Opener interface {
	Source
	Opened() <-chan struct{}
}

// closedChannel is a closed channel.
var closedChannel = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

func sourceOpenedSignal(source Source) <-chan struct{} {
	if o, ok := source.(Opener); ok {
		return o.Opened()
	}
	return closedChannel
}

// markSourceOpen records that the source can be read from now on.
func (c *Client) markSourceOpen() {
	now := time.Now()
	if !c.sourceOpenedAt.CompareAndSwap(nil, &now) {
		return
	}
	checks := c.process.Readiness
	c.mu.Lock()
	defer c.mu.Unlock()
	checks.RequireRules()
	c.connectionStates.Source.Location, c.connectionStates.Reporter.Location = locationOf(c.source), locationOf(c.cfg.reporter)
}

// timeSinceSourceOpened returns the time since the source became readable.
func (c *Client) timeSinceSourceOpened() time.Duration {
	if started := c.sourceOpenedAt.Load(); started != nil {
		return time.Since(*started)
	}
	return 0
}

// Process returns the parts that exist once per process. It is for the adapters of this module, and may change in any
// version.
func (c *Client) Process() *process.State { return c.process }

// Identity returns the identity of this process.
func (c *Client) Identity() Identity { return c.id }

// Source returns the source of the rules, for adapters that also follow documents of their own.
func (c *Client) Source() Source { return c.source }

// Rules returns the newest snapshot; never nil. It takes no lock. Call it once per operation and use
// this snapshot until the operation ends, so that all its decisions follow the same rules.
func (c *Client) Rules() *Rules { return c.rules.Load() }

// Activity returns the counters of the requests that this process handles.
func (c *Client) Activity() *Activity { return &c.activity }

// Logger returns the logger that adapters should use.
func (c *Client) Logger() *slog.Logger { return c.cfg.logger }

// Stats returns the current counts.
func (c *Client) Stats() Stats {
	return Stats{
		Applied: c.stats.snapshotsApplied.Load(), Refused: c.stats.documentsRefused.Load(), Reports: c.stats.reports.Load(),
		ReportErrors: c.stats.reportErrors.Load(), LoadErrors: c.stats.loadErrors.Load(), Panics: c.stats.panics.Load(),
	}
}

// WaitLoaded blocks until rules are available, but only during the first 3 s of the process, so
// that an unreachable source does not delay requests for longer. It returns nil if rules are
// available, otherwise the reason.
func (c *Client) WaitLoaded(ctx context.Context) error {
	if c.Rules().Origin() != NotLoaded {
		return nil
	}
	left := c.cfg.firstCallWait - c.timeSinceSourceOpened()
	timer := time.NewTimer(max(0, left))
	defer timer.Stop()
	select {
	case <-c.rulesLoaded:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-timer.C:
		if err := c.Links().Source.Err; err != nil {
			return message.Because.NewError(errRulesNotLoaded, err)
		}
		return errRulesNotLoaded
	}
}

var errRulesNotLoaded = errors.New("bluegreen: the rules have not been loaded yet")

// maxUnknownChannelRefreshes limits for how many unknown channels Refresh triggers a read.
const maxUnknownChannelRefreshes = 1024

// Refresh triggers a read of the channel's document, because the caller has seen a newer
// revision. Further calls for the same revision have no effect.
func (c *Client) Refresh(channel string, revision int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	have, before := c.requestedRevisions[channel]
	if have >= revision || !before && len(c.requestedRevisions) >= maxUnknownChannelRefreshes && c.Rules().Channel(channel) == nil {
		return
	}
	c.requestedRevisions[channel] = revision
	c.channelsToRefresh[channel] = true
	c.follower.Wake()
}

// WaitFor blocks until the rules contain the channel at the revision or a later one, and returns
// true. It returns false when ctx ends first.
func (c *Client) WaitFor(ctx context.Context, channel string, revision int64) bool {
	for {
		changed := *c.rulesChanged.Load()
		if ch := c.Rules().Channel(channel); ch != nil && ch.Revision >= revision {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// AddPart adds a part that must follow the rules before the process counts as converged.
func (c *Client) AddPart(name string, p Part) {
	c.mu.Lock()
	c.parts = append(c.parts, namedPart{name, p})
	c.mu.Unlock()
	c.Recheck()
	c.reportSignal.Notify()
}

// Recheck triggers a new check of all parts. Adapters call it when their own state changes or
// when they see a change of other processes.
func (c *Client) Recheck() { c.follower.Wake() }

// onActivityChange is called by the activity counters when a colour or lane becomes busy or idle.
func (c *Client) onActivityChange(channel string, color Color) {
	if ch := c.Rules().Channel(channel); ch != nil && ch.Closing(color) {
		c.reportSignal.Notify()
	}
	if name, ok := strings.CutPrefix(channel, lanePrefix); ok {
		if l, _ := c.Rules().Lane(name); l.Closing {
			c.reportSignal.Notify()
		}
	}
}

// RandomDelay returns a random delay in [0, limit].
func RandomDelay(limit time.Duration) time.Duration {
	if limit <= 0 {
		return 0
	}
	return rand.N(limit + 1)
}
