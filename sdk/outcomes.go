package sdk

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// outcomeReportInterval is like loadReportInterval, for a process that has counted new outcomes. The gate health
// waits for these reports while bad code has traffic, so they come sooner.
const outcomeReportInterval = 10 * time.Second

// limitedReportJitterFactor replaces loadReportJitterFactor under [Reporting]. Such a report must cover the time
// since the previous one, so a shorter gap keeps it small.
const limitedReportJitterFactor = 2

// maxPromptJitter limits the random delay of a prompt report. The rules limit the number of their senders.
const maxPromptJitter = 2 * time.Second

// minOutcomeReportGap returns the minimum time between two reports that differ only in the outcomes.
func (r *Rules) minOutcomeReportGap(service string) time.Duration {
	if slices.ContainsFunc(r.activeChannels, func(c *compiledChannel) bool { return c.Reporting == nil }) {
		return outcomeReportInterval + loadReportJitterFactor*r.reportJitter(service)
	}
	return outcomeReportInterval + limitedReportJitterFactor*r.reportJitter(service)
}

// wallTime returns a time as other processes see it in reports.
func (c *Client) wallTime(t time.Time) time.Time {
	return t.Add(time.Duration(c.process.Outcomes.ClockError.Load()))
}

// sampleOutcomes makes the recorder follow the active channels and adds its new counts to their
// histories.
func (c *Client) sampleOutcomes(now time.Time) {
	c.samplingMu.Lock() // the recorder must not get older rules after newer ones
	defer c.samplingMu.Unlock()
	rules := c.Rules()
	var releases, asNeighbor []outcome.Release
	var wasBraking []bool
	for _, ch := range rules.Channels() {
		if !ch.IsActive() {
			continue
		}
		if ch.hasNeighbor(c.id.Service) && !rules.triesCodeOnChosenUsers(&c.id, ch) {
			asNeighbor = append(asNeighbor, c.describeRelease(rules, ch, outcome.NeighborWork))
		}
		if !ch.Concerns(c.id.Service) {
			continue
		}
		r := c.describeRelease(rules, ch, outcome.OwnWork)
		r.IsMember = c.id.Color != Neutral && ch.Has(c.id.Service)
		if (!r.IsMember || c.process.Outcomes.IsEntry.Load()) && ch.MayBrake(ch.Release.Trial) { // other members decide for their own colour
			r.MayBrake = outcome.Color(ch.Release.Trial)
		}
		wasBraking = append(wasBraking, c.process.Outcomes.Channel(ch.Name).IsBraking())
		releases = append(releases, r)
	}
	c.process.Outcomes.Sample(c.wallTime(now), append(releases, asNeighbor...))
	c.process.LostColors.Update(time.Now()) // it needs no wall clock
	for i, r := range releases {
		if isBraking := c.process.Outcomes.Channel(r.Channel).IsBraking(); isBraking && !wasBraking[i] {
			c.cfg.logger.Warn("bluegreen: the new code fails while the old code works; this process sends it only probes", "channel", r.Channel, "color", Color(r.MayBrake))
		} else if wasBraking[i] && !isBraking {
			c.cfg.logger.Info("bluegreen: this process follows the published share again", "channel", r.Channel)
		}
	}
}

// describeRelease returns the state of an active channel for one of the counts of the process.
func (c *Client) describeRelease(rules *Rules, ch *Channel, role outcome.Role) outcome.Release {
	r := outcome.Release{Channel: ch.Name, ID: ch.Release.ID, Revision: ch.Revision, Role: role, ReportInterval: rules.maxOutcomeReportGap(c.id.Service)}
	for _, color := range Colors {
		r.IsOut[color], r.Share[color] = ch.StageOf(color) == Out, ch.Share.Of(color)
	}
	ch.applyReporting(&r, &c.id)
	return r
}

// maxOutcomeReportGap returns the longest time between two reports of a process with new outcomes.
func (r *Rules) maxOutcomeReportGap(service string) time.Duration {
	return r.minOutcomeReportGap(service) + r.reportJitter(service) + sampleInterval
}

// outcomeTexts has the counts of a [ChannelReport].
type outcomeTexts struct{ own, asNeighbor countTexts }

type countTexts struct{ history, totals string }

func (c *Client) outcomesOf(rules *Rules, ch *Channel, now time.Time) (texts outcomeTexts) {
	if !ch.IsActive() {
		return texts
	}
	encode := func(counts *outcome.Channel, heap, goroutines int64) countTexts {
		totals := counts.TotalsText(c.wallTime(now), heap, goroutines) // first, because the history gets the remaining space
		return countTexts{counts.Text(c.wallTime(now), rules.maxOutcomeReportGap(c.id.Service)), totals}
	}
	if counts := c.process.Outcomes.Channel(ch.Name); counts != nil {
		heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(heap)
		texts.own = encode(counts, int64(heap[0].Value.Uint64()), int64(runtime.NumGoroutine()))
	}
	if counts := c.process.Outcomes.AsNeighbor(ch.Name); counts != nil && counts.HasCounts() {
		texts.asNeighbor = encode(counts, 0, 0)
	}
	return texts
}

// isOutcomeReportDue reports whether there are outcomes that the last report did not have, and that
// report is old enough.
func (c *Client) isOutcomeReportDue(now time.Time) bool {
	if c.isPromptReportDue(now) {
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.process.Outcomes.Total() != c.lastReport.outcomeCount && now.Sub(c.lastReport.At) >= c.Rules().minOutcomeReportGap(c.id.Service)
}

// isPromptReportDue reports whether the rules ask for new outcomes within seconds, and this slot has had no
// report. Failures have no influence on it. So the reports are a fair sample, and an outage causes no storm.
func (c *Client) isPromptReportDue(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.process.Outcomes.PromptTotal() > c.lastReport.promptCount && outcome.SlotOf(now) != outcome.SlotOf(c.lastReport.At)
}

// maxReportDelay returns the maximum random delay before the next report.
func (c *Client) maxReportDelay(now time.Time) time.Duration {
	limit := c.Rules().reportJitter(c.id.Service)
	if c.isPromptReportDue(now) {
		return min(limit, maxPromptJitter)
	}
	return limit
}
