package sdk

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// checkConvergence checks whether every part follows the rules, and stores the result. Only the run loop
// calls it.
func (c *Client) checkConvergence() {
	rules := c.Rules()
	c.mu.Lock()
	parts := slices.Clone(c.parts)
	before := c.channelReports
	c.mu.Unlock()
	var checked []ChannelReport
	changed := false
	var reached []*Channel
	for _, ch := range rules.Channels() {
		was, known := before[ch.Name]
		if known && was.Revision == ch.Revision && was.Converged == ch.Revision && !ch.IsActive() {
			continue
		}
		is := ChannelReport{Channel: ch.Name, Revision: ch.Revision}
		if h := c.state.channels[ch.Name]; h != nil {
			is.Hash = h.hash
		}
		is.Blind = c.collectBlockers(parts, ch)
		if len(is.Blind) == 0 && rules.Origin() == FromSource {
			is.Converged = ch.Revision
		}
		is.Work = c.collectWork(parts, ch)
		if is.Converged == ch.Revision {
			reached = append(reached, ch)
		}
		checked = append(checked, is)
		changed = changed || len(is.Blind) > 0 || was.Converged != is.Converged || was.Revision != is.Revision || !slices.Equal(was.Blind, is.Blind) ||
			workChanged(ch, c.id.Color, was.Work, is.Work)
	}
	observations, keys := c.collectObservations(parts, rules), c.addSections(&Report{}, parts)
	c.mu.Lock()
	changed = changed || observations.hasReportableChange(c.observations) || !slices.Equal(keys, c.sectionChangeKeys)
	c.observations, c.sectionChangeKeys = observations, keys
	changed = changed || len(before) != len(rules.Channels())
	maps.DeleteFunc(c.channelReports, func(name string, _ ChannelReport) bool { return rules.Channel(name) == nil })
	for _, is := range checked {
		c.channelReports[is.Channel] = is
	}
	for _, ch := range reached {
		c.convergedRevisions[ch.Name] = ch.Revision
	}
	c.mu.Unlock()
	if changed {
		c.reportSignal.Notify()
	}
}

func (c *Client) collectBlockers(parts []namedPart, ch *Channel) (blind []Blocker) {
	for _, p := range parts {
		answered := false
		c.callSafely("part "+p.name, func() {
			blind = append(blind, p.part.Behind(ch)...)
			answered = true
		})
		if !answered {
			blind = append(blind, wiretext.PartPanicked.New(p.name))
		}
	}
	blind = slices.DeleteFunc(blind, ch.isWaivedAbsence)
	return message.SortedSet(blind)
}

// Converged reports whether all parts of this process follow the channel at the revision of the
// current rules and see its effect.
func (c *Client) Converged(channel string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.channelReports[channel]
	return ok && p.Converged == p.Revision
}

// HasConverged reports whether the process has ever converged with the channel at the revision of
// the current rules. If it has, then an instance that the process no longer sees has gone since;
// it is not one that has yet to appear.
func (c *Client) HasConverged(channel string) bool {
	ch := c.Rules().Channel(channel)
	c.mu.Lock()
	defer c.mu.Unlock()
	revision, ok := c.convergedRevisions[channel]
	return ok && ch != nil && revision == ch.Revision
}

// maxRecentChannels is the number of recently changed idle channels in a report.
const maxRecentChannels = 4

// recentlyChangedChannels returns the idle channels that were published last, without the channels of the service
// itself. The sort is stable: channels published at the same time stay sorted by name.
func recentlyChangedChannels(channels []*Channel, service string) []*Channel {
	others := make([]*Channel, 0, len(channels))
	for _, ch := range channels {
		if !ch.IsActive() && !ch.Has(service) {
			others = append(others, ch)
		}
	}
	slices.SortStableFunc(others, func(a, b *Channel) int { return b.Publish.At.Compare(a.Publish.At) })
	return others[:min(len(others), maxRecentChannels)]
}

// State returns the content of the next report.
func (c *Client) State() Report {
	r, _ := c.buildReport()
	return r
}

// buildReport returns the next report and the change keys of its sections.
func (c *Client) buildReport() (Report, []string) {
	for {
		rules := c.Rules()
		if r, keys := c.buildReportFor(rules); c.Rules() == rules { // otherwise it may claim convergence with newer rules
			return r, keys
		}
	}
}

func (c *Client) buildReportFor(rules *Rules) (Report, []string) {
	r := Report{Identity: c.id, At: time.Now(), Origin: rules.Origin(), Index: rules.Index().Revision, SDK: Version}
	for _, p := range rules.Problems() {
		r.Problems = append(r.Problems, p.Message())
	}
	for name, rev := range rules.Index().Channels {
		if ch := rules.Channel(name); ch == nil || ch.Revision < rev {
			r.Index = 0
		}
	}
	c.mu.Lock()
	parts := slices.Clone(c.parts)
	c.mu.Unlock()
	keys := c.addSections(&r, parts)
	r.omitMethods(rules)
	works, outcomes := map[string][]Work{}, map[string]outcomeTexts{}
	c.sampleOutcomes(r.At) // the rules may be newer than the last sample
	recent := recentlyChangedChannels(rules.Channels(), c.id.Service)
	for _, ch := range rules.Channels() {
		if ch.IsActive() || ch.Has(c.id.Service) || slices.Contains(recent, ch) {
			works[ch.Name], outcomes[ch.Name] = c.collectWork(parts, ch), c.outcomesOf(rules, ch, r.At)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r.Leaving, r.Sights, r.Traffic = c.isShuttingDown, c.observations, c.requestsPerSecond
	for _, p := range c.parts {
		if !slices.Contains(r.Caps, p.name) {
			r.Caps = append(r.Caps, p.name)
		}
	}
	r.InLanes = c.busyClosingLanes(rules)
	for _, ch := range rules.Channels() {
		p := c.channelReports[ch.Name]
		if p.Converged != ch.Revision {
			r.Index = 0
		}
		if _, isReported := works[ch.Name]; !isReported {
			continue
		}
		texts := outcomes[ch.Name]
		p.Work, p.Outcomes, p.Totals = works[ch.Name], texts.own.history, texts.own.totals
		p.NeighborOutcomes, p.NeighborTotals = texts.asNeighbor.history, texts.asNeighbor.totals
		p.Channel = ch.Name // the revision and hash are those that the parts were asked about
		count := c.activity.Counter(ch.Name)
		count.fillReport(&p)
		if c.id.Color != Neutral && rules.ActiveChannel(c.id.Service) == ch {
			c.addTasks(&p, ch)
		} else {
			c.addDecidedTasks(&p, ch)
		}
		p.Load, p.IsBraking = c.loadByChannel[ch.Name], c.process.Outcomes.Channel(ch.Name).IsBraking()
		p.Undecided = max(1, count.lastUndecidedRequestRevision.Load())
		r.Channels = append(r.Channels, p)
	}
	return r, keys
}

// reportLoop sends reports. Before each report it waits for a random delay, during which further
// changes are merged. It sends a report only if a value has changed that control waits for, or if
// the load has changed and is due.
func (c *Client) reportLoop(ctx context.Context) {
	var sent Report
	var sentKeys []string
	seq, mustResend := int64(0), false // mustResend: the last report failed and must be sent again
	spent := map[string]reportBudget{}
	failing := outageLog{startMessage: "bluegreen: agent report failed", endMessage: "bluegreen: agent reports have recovered"}
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.reportSignal:
		}
		if c.Rules().Origin() == NotLoaded {
			continue // the first rules trigger a report; only they define the delay
		}
		if !c.awaitReportDelay(ctx) {
			return
		}
		outcomes, prompt := c.process.Outcomes.Total(), c.process.Outcomes.PromptTotal()
		now, keys := c.buildReport()
		if seq > 0 && !mustResend && !needsReport(&sent, &now, spent, c.Rules()) && slices.Equal(keys, sentKeys) && !c.isOutcomeReportDue(now.At) {
			continue
		}
		mustResend = true
		now.Seq = seq + 1
		stamped := now
		stamped.At = c.wallTime(now.At)
		if err := c.cfg.reporter.Report(ctx, stamped); err != nil {
			c.stats.reportErrors.Add(1)
			failing.record(c, &c.connectionStates.Reporter, err)
			if !pause.For(ctx, time.Second) {
				return
			}
			c.reportSignal.Notify()
			continue
		}
		failing.record(c, &c.connectionStates.Reporter, nil)
		seq, sent, sentKeys, mustResend = now.Seq, now, keys, false
		c.mu.Lock()
		c.lastReport = sentReport{now, outcomes, prompt}
		c.mu.Unlock()
		c.stats.reports.Add(1)
		if now.Leaving {
			close(c.finalReportSent)
			return
		}
	}
}

// awaitReportDelay waits for the random delay before a report, or until Shutdown begins. If the
// maximum delay becomes shorter, the wait restarts with that. awaitReportDelay returns false if the
// context has ended.
func (c *Client) awaitReportDelay(ctx context.Context) bool {
	bound := c.maxReportDelay(time.Now())
	t := time.NewTimer(c.cfg.jitter(bound))
	defer t.Stop()
	for {
		select {
		case <-t.C:
		case <-c.shutdownStarted:
		case <-ctx.Done():
		case <-c.reportSignal: // the report will include this change
			if now := c.maxReportDelay(time.Now()); now < bound {
				bound = now
				t.Reset(c.cfg.jitter(bound))
			}
			continue
		}
		return ctx.Err() == nil
	}
}

// maxActivityReports is the number of reports per revision that a process may send because a closing
// colour became idle or busy again. blockerReportInterval is the minimum time between two reports that
// differ only in the Blind list. The first report after a new revision does not wait: without it,
// control would assume that the process has not read the revision.
const (
	maxActivityReports    = 2
	blockerReportInterval = time.Minute
)

// reportBudget records the reports sent for a channel in addition to its convergence.
type reportBudget struct {
	revision        int64
	activityReports int
	blockerReportAt time.Time
	logReportAt     time.Time // last report because of logged errors or warnings
}

// needsReport reports whether now contains a change that control waits for, compared with sent, or
// a changed load that is due.
func needsReport(sent, now *Report, spent map[string]reportBudget, rules *Rules) bool {
	worth := sent.Origin != now.Origin || sent.Leaving != now.Leaving || now.Index != 0 && sent.Index != now.Index ||
		!slices.Equal(sent.Problems, now.Problems) || now.hasReportableChange(sent.Sights) || !slices.Equal(sent.Caps, now.Caps) || !slices.Equal(sent.InLanes, now.InLanes) ||
		isTrafficReportDue(sent, now.Traffic, now.At)
	for _, is := range now.Channels {
		was, _ := sent.Of(is.Channel)
		s := spent[is.Channel]
		if s.revision != is.Revision {
			s = reportBudget{revision: is.Revision, logReportAt: s.logReportAt}
		}
		converged := is.Converged == is.Revision
		switch {
		case converged != (was.Converged == is.Revision):
			worth = true
		case !converged && (was.Revision != is.Revision || !slices.Equal(was.Blind, is.Blind)) && (s.blockerReportAt.IsZero() || now.At.Sub(s.blockerReportAt) >= blockerReportInterval):
			s.blockerReportAt = now.At
			worth = true
		case converged && !slices.Equal(sent.Caps, now.Caps): // a process that starts during a drain gets no larger budget
			s.activityReports++
		case s.activityReports < maxActivityReports && (activityChanged(rules.Channel(is.Channel), was, is) || workChanged(rules.Channel(is.Channel), now.Identity.Color, was.Work, is.Work)):
			s.activityReports++
			worth = true
		case converged && is.Load.Peak > 0 && was.Load.Revision != is.Revision && is.Load.Revision == is.Revision && !hasDrainingColor(rules.Channel(is.Channel)):
			worth = true
		case logCountsDiffer(was.Load, is.Load) && (s.logReportAt.IsZero() || now.At.Sub(s.logReportAt) >= logReportInterval):
			s.logReportAt = now.At
			worth = true
		case was.Load != is.Load && now.At.Sub(sent.At) >= rules.minLoadReportGap(now.Identity.Service):
			worth = true
		}
		spent[is.Channel] = s
	}
	return worth
}

// logReportInterval is the minimum time between two reports that differ only in logged errors and
// warnings. A process that logs neither sends no such reports.
const logReportInterval = time.Minute

func logCountsDiffer(was, is Load) bool {
	return was.Errors != is.Errors || was.Warnings != is.Warnings
}

// hasDrainingColor reports whether a colour of the channel is being drained. In that case the limited
// reports are reserved for its in-flight requests.
func hasDrainingColor(ch *Channel) bool {
	return ch == nil || ch.Closing(Blue) || ch.Closing(Green)
}

// activityChanged reports whether a closing colour has become idle or busy since the last report.
func activityChanged(ch *Channel, was, is ChannelReport) bool {
	for _, color := range Colors {
		if ch == nil || !ch.Closing(color) {
			continue
		}
		silent := was.InFlight.Of(color) == 0
		onlyStraysLeft := was.InFlight.Of(color) > was.StrayInFlight.Of(color) && is.InFlight.Of(color) == is.StrayInFlight.Of(color)
		if silent && was.Starts.Of(color) != is.Starts.Of(color) || !silent && is.InFlight.Of(color) == 0 || onlyStraysLeft {
			return true
		}
	}
	return false
}
