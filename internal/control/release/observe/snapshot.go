// Package observe reads what a runner must know, and changes no release. An [Observer] reads the snapshots for the
// checks. A [Reader] reads the facts of a record, and waits for processes before a decision that cannot be taken back.
package observe

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/checks"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The times between two reads.
const (
	originalsInterval = time.Second
	rosterInterval    = 5 * time.Second
	countingInterval  = 15 * time.Second // while the reports only count the requests; each report covers more
)

// Observer reads the snapshots for one state of a release. Only [Observer.HoldEnd] may be called concurrently.
type Observer struct {
	client       recordstore.Client
	gates        *gates.Gates
	checkHealth  func(context.Context, *plan.Gate, verdict.Subject, verdict.Reading) verdict.Answer
	record       *record.Record
	pollInterval time.Duration
	comparing    []*comparingGate

	moment          response.Moment
	tracksProcesses bool
	// The ends of the last reads.
	recordReadAt, originalsReadAt, fleetReadAt, rosterReadAt, othersReadAt time.Time

	revision      int64 // of the last rules
	publishedAt   time.Time
	unreadableFor time.Duration
	missingSince  time.Time // when the reports became incomplete; zero while they are complete
	others        response.Others
	verdict       verdict.Answer
	hasEvidence   atomic.Bool // all gates have passed their last check
}

// NewObserver returns the observer for the present state of a record.
func NewObserver(c recordstore.Client, g *gates.Gates, rec *record.Record, pollInterval time.Duration) *Observer {
	o := &Observer{client: c, gates: g, checkHealth: g.CheckHealth, record: rec, pollInterval: pollInterval, recordReadAt: time.Now()}
	for _, health := range rec.ComparingGates() {
		o.comparing = append(o.comparing, &comparingGate{Gate: health})
	}
	return o
}

// BeginTask makes the next snapshot due at once. tracksProcesses means that no operation keeps the roster up to date.
func (o *Observer) BeginTask(moment response.Moment, tracksProcesses bool) {
	o.moment = moment
	o.tracksProcesses = tracksProcesses
	o.fleetReadAt = time.Time{}
	o.rosterReadAt = time.Now()
	o.unreadableFor = 0
	for _, g := range o.comparing {
		g.nextCheck = time.Time{}
	}
}

// Next blocks until the next snapshot is due and read. It returns nil when ctx ends. It polls the record all the
// time, because an abort must not wait for slow reports.
func (o *Observer) Next(ctx context.Context, state monitor.State) *checks.Snapshot {
	ctx, cancel := context.WithCancel(ctx)
	s := &checks.Snapshot{Record: o.record, Moment: o.moment}
	isRead := make(chan struct{})
	go func() {
		defer close(isRead)
		o.read(ctx, s, state)
	}()
	defer func() {
		cancel()
		<-isRead
	}()
	for {
		select {
		case <-isRead:
			if ctx.Err() != nil {
				return nil
			}
			return s
		case <-time.After(time.Until(o.recordReadAt.Add(o.pollInterval))):
			text, err := o.client.Store.With(noRetries).Load(ctx, catalog.Release+o.record.Channel)
			o.recordReadAt = time.Now()
			if err == nil && text != o.record.StoredText() {
				return &checks.Snapshot{Record: o.record, Moment: o.moment, Now: clock.Now(), IsChanged: true}
			}
		}
	}
}

// noRetries is for reads that must not block during an outage.
var noRetries = store.WithRetryTimeout(0)

// read waits until a part of the snapshot is due, and reads each part that is.
func (o *Observer) read(ctx context.Context, s *checks.Snapshot, state monitor.State) {
	rec := o.record
	fleetDue := o.fleetReadAt.Add(o.interval(state))
	originalsDue := o.originalsReadAt.Add(originalsInterval)
	wait := time.Until(fleetDue)
	movesForward := !rec.State.ReturnsFirstColor() && rec.Step().Kind != plan.Finish // the last step compares the originals by itself
	watchesOriginals := rec.HasConfig() && movesForward && rec.CheckInput(record.GateBad, nil) == nil
	if watchesOriginals {
		wait = min(wait, time.Until(originalsDue))
	}
	if clock.Sleep(ctx, wait) != nil {
		return
	}
	s.Now = clock.Now()
	if watchesOriginals && time.Until(originalsDue) <= 0 {
		s.Originals = o.readOriginals(ctx)
		o.originalsReadAt = time.Now()
	}
	if time.Until(fleetDue) > 0 {
		return
	}
	isWatched := rec.HealthGate() != nil && rec.State.Status != record.Aborting
	if isWatched || o.isRosterDue() {
		o.readFleet(ctx, s, state)
	}
	o.fleetReadAt = time.Now()
}

func (o *Observer) isRosterDue() bool {
	return o.tracksProcesses && time.Since(o.rosterReadAt) >= rosterInterval
}

// interval returns the time between two reads of the reports.
func (o *Observer) interval(state monitor.State) time.Duration {
	interval := countingInterval
	if o.tracksProcesses {
		interval = rosterInterval
	}
	hasBaseline := len(state.Baseline) > 0 && o.record.WatchPhase() != response.Unwatched
	hasReference := len(o.comparing) > 0 || hasBaseline
	if hasReference || o.moment.AwaitsResponse() || state.Mode().HasOwnShare() {
		interval = plan.DefaultHealthEvery
	}
	for _, g := range o.comparing {
		interval = min(interval, clock.OrDefault(g.Every, interval))
	}
	return interval
}

func (o *Observer) readOriginals(ctx context.Context) map[appconfig.Name]string {
	originals := map[appconfig.Name]string{}
	for _, c := range o.record.Facts.Config.Changed() {
		if content, err := o.client.Store.With(noRetries).Configs(o.record.Channel).Load(ctx, c.Name); err == nil {
			originals[c.Name] = content
		}
	}
	return originals
}

// readFleet reads the rules and the reports once, and lets the gates judge them. It blocks during an outage.
func (o *Observer) readFleet(ctx context.Context, s *checks.Snapshot, state monitor.State) {
	f := &checks.Fleet{}
	s.Fleet = f
	f.Rules, f.Unreadable = o.client.Rules(ctx, o.record.Channel)
	if f.Unreadable == nil {
		if f.Rules.Revision != o.revision { // the clock of the publisher may be ahead
			o.revision = f.Rules.Revision
			o.publishedAt = time.Now().Add(min(0, time.Until(f.Rules.Publish.At)))
		}
		f.PublishedAt = o.publishedAt
		if f.Rules.IsActive() || len(o.comparing) > 0 {
			o.readReports(ctx, f, state)
		}
		if len(o.comparing) > 0 {
			f.Neighbors = o.readNeighbors(ctx, f.Rules)
		}
		f.Counts = counts.Read(f.Rules.Name, f.Reports)
		s.Now = clock.Now()
		o.compareColors(ctx, f, state)
	}
	if f.Unreadable == nil {
		o.readOthers(ctx, f, state)
		o.unreadableFor = 0
		return
	}
	f.UnreadableFor = o.unreadableFor
	o.unreadableFor += o.interval(state)
}

// neighborReadLimit keeps a slow read of the neighbours from delaying the verdict on the channel.
const neighborReadLimit = 3 * time.Second

func (o *Observer) readNeighbors(ctx context.Context, ch *sdk.Channel) []sdk.Report {
	ctx, cancel := context.WithTimeout(ctx, neighborReadLimit)
	defer cancel()
	return o.client.Store.NeighborReports(ctx, ch)
}

// readReports updates the roster too, if the checks need the view of the fleet.
func (o *Observer) readReports(ctx context.Context, f *checks.Fleet, state monitor.State) {
	rec := o.record
	ctx, cancel := context.WithTimeout(ctx, clock.OrDefault(cmp.Or(rec.HealthGate(), &plan.Gate{}).Timeout, plan.DefaultGateTimeout))
	defer cancel()
	needsAll := o.moment.AwaitsResponse() && state.Pace(rec.ParsedPlan()).AddsHolds()
	if !f.Rules.IsActive() || !needsAll && !o.isRosterDue() {
		f.Reports, f.Unreadable = o.client.Store.ChannelReports(ctx, f.Rules)
		return
	}
	seen, err := o.client.Fenced(rec).With(noRetries).Observe(ctx, rec.Channel)
	o.rosterReadAt = time.Now()
	f.Reports = seen.Reports
	f.Unreadable = cmp.Or(err, seen.Unreadable)
	f.Faults = seen.Faults
	if !needsAll || f.Unreadable != nil {
		return
	}
	if len(seen.View.Reconnecting()) == 0 {
		o.missingSince = time.Time{}
		return
	}
	o.missingSince = cmp.Or(o.missingSince, seen.View.Now)
	f.AwaitsReports = seen.View.MayReconnect(o.missingSince) // a crash loop must not hold the step for ever
}

// comparingGate is a gate with [plan.Health] while it compares the colours.
type comparingGate struct {
	plan.Gate

	nextCheck time.Time
	failures  int // in a row
	answer    *verdict.Answer
}

// compareColors checks the gates that are due, up to the first one that has failed. It sets the sum of their answers.
func (o *Observer) compareColors(ctx context.Context, f *checks.Fleet, state monitor.State) {
	if len(o.comparing) == 0 {
		return
	}
	reading, c := f.Reading, &f.Coverage
	*c = finding.Coverage{IsCompared: true, IsStepCleared: true, ReportedUntil: time.Now()}
	var verdicts []*verdict.Health
	for _, g := range o.comparing {
		if o.checkIfDue(ctx, g, reading, state) != nil {
			return
		}
		a := *g.answer
		if a.Verdict == verdict.NoAnswer {
			f.Unreadable = message.Error(a.Text, nil)
			c.ReportedUntil = time.Time{}
		}
		if g.failures > g.Bear {
			f.Verdict = append(findingsOf(verdicts, state.Relations.Bystanders), failureOf(g))
			o.verdict = a
			return
		}
		c.IsPending = c.IsPending || a.Verdict != verdict.Passes
		if h := a.Health; h != nil {
			verdicts = append(verdicts, h)
			c.AwaitsRequests = c.AwaitsRequests || len(h.Awaited) > 0
			c.IsStepCleared = c.IsStepCleared && h.IsStepCleared
			if h.ReportedUntil.Before(c.ReportedUntil) {
				c.ReportedUntil = h.ReportedUntil
			}
		}
	}
	f.Verdict = findingsOf(verdicts, state.Relations.Bystanders)
	o.hasEvidence.Store(!c.IsPending)
}

// checkIfDue checks a gate. It reports only a new verdict, state or suspicion: the figures in the text change with
// every check.
func (o *Observer) checkIfDue(ctx context.Context, g *comparingGate, r verdict.Reading, state monitor.State) error {
	if time.Now().Before(g.nextCheck) {
		return nil
	}
	s := gates.Subject(o.record)
	s.Need = o.need(state)
	s.Pace = o.pace(state)
	s.Accepted = state.Accepted
	s.Bystanders = state.Relations.Bystanders
	s.Overload = verdict.Span(state.Overload)
	s.HadSharedHarm = state.HasWithheld()
	if r.Rules != nil {
		s.Unchanged = o.record.UnchangedServices(r.Rules)
	}
	if o.record.TriesSecondColor() {
		s.Color = s.Color.Other()
	}
	a := o.checkHealth(ctx, &g.Gate, s, r)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if g.answer == nil || !isSameVerdict(*g.answer, a) {
		o.gates.Report(o.record, g.Name, a)
	}
	g.failures++
	if a.Verdict != verdict.Fails {
		g.failures = 0
	}
	if a.Verdict != verdict.NoAnswer {
		o.verdict = a
	}
	g.answer = &a
	g.nextCheck = time.Now().Add(clock.OrDefault(g.Every, plan.DefaultHealthEvery))
	return nil
}

func isSameVerdict(a, b verdict.Answer) bool {
	hasFindings := func(a verdict.Answer) bool { return a.Health != nil && len(a.Health.Findings) > 0 }
	awaitsRequests := func(a verdict.Answer) bool { return a.Health != nil && len(a.Health.Awaited) > 0 }
	if awaitsRequests(a) != awaitsRequests(b) {
		return false
	}
	return a.Verdict == b.Verdict && record.HealthState(a) == record.HealthState(b) && hasFindings(a) == hasFindings(b)
}

// need returns the evidence that the gates need to pass.
func (o *Observer) need(state monitor.State) verdict.Need {
	step := o.record.Step()
	// Untried work has had its time when the added hold before the last drain is over.
	hasHeldFullLoad := o.moment == response.Before && time.Since(o.publishedAt) >= state.Pace(o.record.ParsedPlan()).Before(step)
	switch {
	case state.Mode().HasOwnShare():
		return verdict.NotWorse
	case o.moment == response.Holding && step.MaxHold > 0:
		return verdict.Cleared
	case step.IsLastToAbort() && (o.moment == response.After || hasHeldFullLoad):
		return verdict.Final
	case step.Phase == plan.Verifying && step.Kind == plan.Promote && o.record.ParsedPlan().Verify.Manual: // the gate cannot ask during the acceptance
		return verdict.Acceptable
	}
	return verdict.NotWorse
}

// Verdict returns the last answer about the new code.
func (o *Observer) Verdict() verdict.Answer { return o.verdict }

// Health returns the present verdict; nil if the gates have none. Of several gates, it selects the first that fails, or
// else the one with the most findings.
func (o *Observer) Health() (h *verdict.Health) {
	for _, g := range o.comparing {
		switch a := g.answer; {
		case a == nil || a.Health == nil:
		case a.Verdict == verdict.Fails:
			return a.Health
		case h == nil || len(a.Health.Findings) > len(h.Findings):
			h = a.Health
		}
	}
	return h
}

// HoldEnd returns the time at which the hold of the step ends, as far as it is known now. An automatic
// hold lasts until all gates have enough evidence.
func (o *Observer) HoldEnd() time.Time {
	step := o.record.Step()
	since := o.record.Since
	if step.MaxHold > 0 && len(o.comparing) > 0 && !o.hasEvidence.Load() {
		return since.Add(max(step.Hold, min(step.MaxHold, time.Since(since)+o.pollInterval)))
	}
	return since.Add(step.Hold)
}
