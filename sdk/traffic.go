package sdk

import (
	"slices"
	"time"
)

// A process of a channel measures its requests per second also between releases, so that a preview
// knows what a release can detect. The first requests cause a report. After that, only a rate that
// has doubled or halved does, once in trafficReportInterval.
const (
	trafficWindow         = 30 * time.Second
	trafficReportInterval = 10 * time.Minute
)

// trafficMeter calculates a rate from a count that only grows.
type trafficMeter struct {
	count      int64
	measuredAt time.Time
}

// rate returns the requests per second since its last result, once trafficWindow has passed.
func (m *trafficMeter) rate(count int64, now time.Time) (perSecond float64, isNew bool) {
	span := now.Sub(m.measuredAt)
	if span < trafficWindow {
		return 0, false
	}
	perSecond = float64(count-m.count) / span.Seconds()
	m.count, m.measuredAt = count, now
	return perSecond, true
}

// measureTraffic updates [Report.Traffic], and triggers a report if one is due.
func (c *Client) measureTraffic(m *trafficMeter, now time.Time) {
	rate, isNew := m.rate(c.process.Outcomes.ReceivedRequests.Load(), now)
	if !isNew {
		return
	}
	if !slices.ContainsFunc(c.Rules().Channels(), func(ch *Channel) bool { return ch.Has(c.id.Service) }) {
		rate = 0
	}
	c.mu.Lock()
	c.requestsPerSecond = rate
	isDue := isTrafficReportDue(&c.lastReport.Report, rate, now)
	c.mu.Unlock()
	if isDue {
		c.reportSignal.Notify()
	}
}

// isTrafficReportDue reports whether a rate is worth a report after the one that was sent.
func isTrafficReportDue(sent *Report, rate float64, now time.Time) bool {
	if sent.Traffic == 0 {
		return rate > 0 && now.Sub(sent.At) >= trafficWindow
	}
	return (rate > 2*sent.Traffic || rate < sent.Traffic/2) && now.Sub(sent.At) >= trafficReportInterval
}
