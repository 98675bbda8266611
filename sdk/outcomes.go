package sdk

import (
	"runtime"
	"runtime/metrics"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// outcomeReportInterval is like loadReportInterval, for a process that has counted new outcomes. The gate health
// waits for these reports while bad code has traffic, so they come sooner.
const outcomeReportInterval = 10 * time.Second

// minOutcomeReportGap returns the minimum time between two reports that differ only in the outcomes.
func (r *Rules) minOutcomeReportGap() time.Duration {
	return outcomeReportInterval + loadReportJitterFactor*r.reportJitter()
}

// sampleOutcomes makes the recorder follow the active channels and adds its new counts to their
// histories.
func (c *Client) sampleOutcomes(now time.Time) {
	c.samplingMu.Lock() // the recorder must not get older rules after newer ones
	defer c.samplingMu.Unlock()
	rules := c.Rules()
	var releases []outcome.Release
	for _, ch := range rules.Channels() {
		if !ch.IsActive() {
			continue
		}
		r := outcome.Release{Channel: ch.Name, ID: ch.Release.ID, IsMember: c.id.Color != Neutral && ch.Has(c.id.Service)}
		r.ReportInterval = rules.maxOutcomeReportGap()
		for _, color := range Colors {
			r.IsOut[color], r.Share[color] = ch.StageOf(color) == Out, ch.Share.Of(color)
		}
		releases = append(releases, r)
	}
	c.outcomes.Sample(now, releases)
}

// maxOutcomeReportGap returns the longest time between two reports of a process with new outcomes.
func (r *Rules) maxOutcomeReportGap() time.Duration {
	return r.minOutcomeReportGap() + r.reportJitter() + sampleInterval
}

// outcomeTexts has the values of [ChannelReport.Outcomes] and [ChannelReport.Totals].
type outcomeTexts struct{ history, totals string }

func (c *Client) outcomesOf(rules *Rules, ch *Channel, now time.Time) (texts outcomeTexts) {
	counts := c.outcomes.Channel(ch.Name)
	if counts == nil || !ch.IsActive() {
		return texts
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)
	texts.totals = counts.TotalsText(now, int64(heap[0].Value.Uint64()), int64(runtime.NumGoroutine()))
	texts.history = counts.Text(now, rules.maxOutcomeReportGap())
	return texts
}

// isOutcomeReportDue reports whether there are outcomes that the last report did not have, and that
// report is old enough.
func (c *Client) isOutcomeReportDue(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.outcomes.Total() != c.lastReport.outcomeCount && now.Sub(c.lastReport.At) >= c.Rules().minOutcomeReportGap()
}
