package preview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// assumedRate is the number of requests a second in a forecast without any measurement.
	assumedRate = 20
	// measuringTime is how long a process may need to report its traffic, after its start or a change of its channel.
	// It measures for 30 s at a time, and keeps 30 s between a report and the first one with traffic.
	measuringTime = 2 * time.Minute
	// measuringWindow is the time that one measurement covers.
	measuringWindow = 30 * time.Second
)

// Texts of [Forecast.Assumes].
var (
	textUnknownTraffic = message.Declare("assumes.unknown", "the traffic is unknown, so the forecast assumes %s requests a second")
	textUnmeasured     = message.Declare("assumes.unmeasured", "the traffic of %s is not measured yet (that takes up to two minutes), so the forecast assumes %s requests a second")
	textUnreported     = message.Declare("assumes.unreported", "no SDK measures the traffic of %s, so the forecast assumes %s requests a second")
)

// estimateTraffic returns the estate with a rate for each service, and says which rates are assumed. A process that
// is still measuring counts like the others of its service, and a service without a measurement like the busiest one.
func estimateTraffic(e Estate) (Estate, message.Message) {
	if e.Traffic == nil {
		e.Traffic = map[string]float64{"": assumedRate}
		if e.Channel() != nil {
			e.assumedServices = e.Channel().Services
		}
		return e, textUnknownTraffic.New(formatRate(assumedRate))
	}
	if e.Channel() == nil {
		return e, message.Message{}
	}
	e.Traffic = maps.Clone(e.Traffic)
	var unmeasured, external []string
	for _, service := range e.Channel().Services {
		switch measured, measuring, guards := countMeasurements(e, service); {
		case e.Traffic[service] > 0 && hasRateOfRelease(e, service):
			e.Traffic[service] = cmp.Or(rateAfterRelease(e, service), e.Traffic[service])
		case e.Traffic[service] > 0 && measured > 0:
			e.Traffic[service] *= float64(measured+measuring) / float64(measured)
		case e.Traffic[service] > 0, measured > 0:
		case measuring > 0:
			unmeasured = append(unmeasured, service)
		case guards > 0:
			external = append(external, service)
		}
	}
	rate := cmp.Or(busiestRate(e), assumedRate)
	if len(unmeasured) > 0 { // the first measurements of the others may include a time without requests
		rate = max(rate, assumedRate)
	}
	var texts []message.Message
	assume := func(text message.Format, services []string) {
		for _, service := range services {
			e.Traffic[service] = rate
		}
		if len(services) > 0 {
			texts = append(texts, text.New(strings.Join(services, ", "), formatRate(rate)))
		}
	}
	assume(textUnmeasured, unmeasured)
	assume(textUnreported, external)
	e.assumedServices = slices.Concat(unmeasured, external)
	return e, message.Join(texts...)
}

// countMeasurements counts the reports of a service by what they say about its traffic.
func countMeasurements(e Estate, service string) (measured, measuring, guards int) {
	isRecent := func(t time.Time) bool { return !e.Now.IsZero() && e.Now.Sub(t) < measuringTime+e.Jitter }
	for i := range e.Reports {
		switch r := &e.Reports[i]; {
		case r.Identity.Service != service || r.Identity.Lane != "" || r.Leaving:
		case r.Identity.Version == sdk.Guarded:
			guards++
		case r.Traffic == 0 && (isRecent(r.Identity.Start) || isRecent(e.Channel().Publish.At)):
			measuring++
		default:
			measured++
		}
	}
	return measured, measuring, guards
}

// isRateOfRelease reports whether a process has measured its traffic during a release. Its colour may then have had
// all requests, or none.
func isRateOfRelease(ch *sdk.Channel, r *sdk.Report) bool {
	return ch.IsActive() || ch.Release.ID != "" && r.At.Before(ch.Publish.At.Add(measuringWindow))
}

func hasRateOfRelease(e Estate, service string) bool {
	return slices.ContainsFunc(e.Reports, func(r sdk.Report) bool {
		return r.Identity.Service == service && r.Traffic > 0 && isRateOfRelease(e.Channel(), &r)
	})
}

// rateAfterRelease returns the rate of a service with measurements from a release. Together, those have all requests of
// their time. Each later one stands for an equal part. To add both kinds would count requests twice.
func rateAfterRelease(e Estate, service string) float64 {
	var during, after, processes, measuredAfter float64
	for i := range e.Reports {
		r := &e.Reports[i]
		isDrained := r.Identity.Color != sdk.Neutral && e.Channel().StageOf(r.Identity.Color) == sdk.Out
		if r.Identity.Service != service || r.Identity.Lane != "" || r.Leaving || isDrained {
			continue
		}
		processes++
		if isRateOfRelease(e.Channel(), r) {
			during += r.Traffic
		} else if r.Traffic > 0 {
			after, measuredAfter = after+r.Traffic, measuredAfter+1
		}
	}
	return max(during, after*processes/max(1, measuredAfter))
}

func busiestRate(e Estate) (busiest float64) {
	for _, rate := range e.Traffic {
		busiest = max(busiest, rate)
	}
	return busiest
}

func formatRate(perSecond float64) string {
	if perSecond < 10 {
		return fmt.Sprintf("%.2g", perSecond)
	}
	return fmt.Sprintf("%.0f", perSecond)
}
