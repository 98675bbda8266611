package preview

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

const (
	// scrapeInterval is the default of Prometheus. A rate needs two scrapes.
	scrapeInterval = time.Minute
	// requestsPerDuration is the number of requests for each sample in the SDK's histogram.
	requestsPerDuration = 4
	intervalPlaceholder = "{{interval}}"
)

var (
	riskShortRange    = message.Declare("risk.gate-short-range", "gate %s has no data if Prometheus scrapes once a minute, because a rate needs two scrapes within its range of %s")
	riskShortPatience = message.Declare("risk.gate-short-patience", "gate %s waits only %s for data, but needs about %s if Prometheus scrapes once a minute")
	riskFewSamples    = message.Declare("risk.gate-few-samples", "gate %s needs %.0f samples, but gets about %.0f in %s: the first step of the ramp gives the new code %s requests a second")

	remedyUseInterval    = message.Declare("remedy.gate-interval", "write [{{interval}}] as the range, and set patience: 6m")
	remedyLongerPatience = message.Declare("remedy.gate-patience", "set a longer patience")
	remedyFewerSamples   = message.Declare("remedy.gate-samples", "lower minSamples, or begin the ramp with more requests")
)

var (
	// ratePattern matches a function that needs two samples, with its series and its range. It skips subqueries.
	ratePattern    = regexp.MustCompile(`\b(i?rate|increase|i?delta|deriv)\s*\(((?:"[^"]*"|[^"\[(])*)\[([^\]:]+)\]`)
	servicePattern = regexp.MustCompile(`\b(?:bluegreen_service|service_name|service|job)="([^"]*)"`)
)

// gateRisks names the Prometheus gates that would lack data. It sends no query.
func gateRisks(p *plan.Plan, e Estate) (found []Risk) {
	for i := range p.Gates {
		g := &p.Gates[i]
		queries, share := []*plan.Query{g.Prometheus}, firstGatedShare(p, e, i)
		if g.Score != nil {
			for _, m := range g.Score.Of {
				queries = append(queries, m.Prometheus)
			}
		}
		for _, q := range queries {
			if q == nil {
				continue
			}
			if text, remedy := checkQueryData(g, q, share, e); !text.IsZero() {
				found = append(found, newRisk("gates", text, remedy))
			}
		}
	}
	return found
}

// firstGatedShare returns the share of the new code in the first step of the ramp that has the gate; 0 if none has.
func firstGatedShare(p *plan.Plan, e Estate, gateIndex int) float64 {
	for _, s := range p.Steps() {
		if s.Phase == plan.Ramping && slices.Contains(s.Gates, gateIndex) && !paceOf(p, e).Skips(s) {
			return ramp.PartOf(s.Share, p.First)
		}
	}
	return 0
}

// queriedRate returns the requests a second of the service that a query names, or else of all services.
func queriedRate(query string, e Estate) (sum float64) {
	if named := servicePattern.FindStringSubmatch(query); named != nil {
		if rate, isKnown := e.Traffic[named[1]]; isKnown {
			return rate
		}
	}
	for _, rate := range e.Traffic {
		sum += rate
	}
	return sum
}

// checkQueryData says why a query would lack data; zero if it would not. share is 0 outside the ramp.
func checkQueryData(g *plan.Gate, q *plan.Query, share float64, e Estate) (text, remedy message.Message) {
	var wait time.Duration // from the first request to the first result
	for _, call := range ratePattern.FindAllStringSubmatch(q.Query+" "+q.Samples, -1) {
		if length := parseRange(call[3]); length > 0 && length < 2*scrapeInterval {
			return riskShortRange.New(g.Name, length), remedyUseInterval.New()
		}
		if call[3] == intervalPlaceholder {
			wait = 3 * scrapeInterval // a series of the histogram begins only with its first sample
		}
	}
	if call := ratePattern.FindStringSubmatch(q.Samples); call != nil && call[1] == "increase" && share > 0 && parseRange(call[3]) > 0 {
		requestRate := share * queriedRate(call[2], e)
		sampleRate, length := requestRate, parseRange(call[3])
		if strings.Contains(call[2], "bluegreen_request_duration") {
			sampleRate /= requestsPerDuration
		}
		if samples := sampleRate * length.Seconds(); samples < q.MinSamples {
			return riskFewSamples.New(g.Name, q.MinSamples, samples, length, formatRate(requestRate)), remedyFewerSamples.New()
		}
		wait = max(wait, time.Duration(q.MinSamples/sampleRate)*time.Second+scrapeInterval)
	}
	if patience := cmp.Or(g.Patience, plan.DefaultGatePatience); patience < wait {
		return riskShortPatience.New(g.Name, patience, wait), remedyLongerPatience.New()
	}
	return text, remedy
}

// parseRange returns the longest duration of a range; 0 if it is unreadable.
func parseRange(text string) time.Duration {
	if text == intervalPlaceholder {
		return plan.MaxQueryInterval
	}
	length, _ := model.ParseDuration(strings.TrimSpace(text)) // Prometheus reports a wrong range
	return time.Duration(length)
}
