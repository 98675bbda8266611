package verdict

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LogsPart is the capability that a process reports if it counts its log records.
const LogsPart = "logs"

// Takeover is a step in which a colour gets more traffic.
type Takeover struct {
	Channel  string
	Services []string
	Color    sdk.Color // the colour that gets more
	Share    float64   // of all requests, after the step
}

// Lower bounds of the default limits per process. Less load is negligible, and clients accept
// shorter response times. On busy machines, the p99 is noisy.
const (
	minRequestRateLimit = 5.0 // requests per second
	minInFlightLimit    = 4.0
	minP99Limit         = store.DefaultClientTimeout
)

// headroom checks whether the processes of the colour can handle their load after the step. The
// expected load is the requests of all processes of the service times the share of the colour,
// spread evenly over the colour's processes.
//
// The default limit is based on the highest load that a process of either colour has shown. That
// value is never below the mean, so noise alone does not fail a step. Headroom also fails if a
// process of the colour is much slower than the other processes of its service.
func headroom(h *plan.Headroom, to Takeover, reports []sdk.Report) Answer {
	limit := h.Limit
	if limit == 0 {
		limit = plan.DefaultHeadroom
	}
	var texts []message.Message
	for _, service := range to.Services {
		l := sumServiceLoad(service, to, reports)
		switch {
		case l.processCount == 0:
			return newAnswer(Fails, textNoProcess.New(service, message.Color(to.Color)))
		case l.unmeasuredProcess != "":
			return newAnswer(NoData, textNoLoad.New(l.unmeasuredProcess))
		}
		per := to.Share / float64(l.processCount)
		rate := configuredLimitOrDefault(h.Capacity, service, to.Color, max(limit*l.peakRequestRate, minRequestRateLimit))
		flight := configuredLimitOrDefault(h.InFlight, service, to.Color, max(limit*l.peakInFlight, minInFlightLimit))
		switch {
		case l.requestRate*per > rate*roundingTolerance:
			value, most := formatApart(l.requestRate*per, rate, 'f', 1)
			return newAnswer(Fails, textRate.New(service, l.processCount, message.Color(to.Color), value, most))
		case l.inFlight*per > flight*roundingTolerance:
			value, most := formatApart(l.inFlight*per, flight, 'f', 1)
			return newAnswer(Fails, textInFlight.New(service, l.processCount, message.Color(to.Color), value, most))
		}
		if slow := describeSlowProcess(h, limit, service, to, reports); slow != "" {
			return failingAnswer("%s", slow)
		}
		texts = append(texts, textRate.New(service, l.processCount, message.Color(to.Color), fmt.Sprintf("%.1f", l.requestRate*per), fmt.Sprintf("%.1f", rate)))
	}
	return newAnswer(Passes, message.Join(texts...))
}

// describeSlowProcess describes the slowest process of the colour that gets more traffic, if its p99 is above the
// limit. Otherwise it returns "".
func describeSlowProcess(h *plan.Headroom, limit float64, service string, to Takeover, reports []sdk.Report) string {
	var all []time.Duration
	var worst *sdk.Report
	most := time.Duration(0)
	for i := range reports {
		r := &reports[i]
		c, _ := r.Of(to.Channel)
		if r.Identity.Service != service || r.Leaving || r.Identity.Color == sdk.Neutral || c.Load.P99 == 0 {
			continue
		}
		all = append(all, c.Load.P99)
		if r.Identity.Color == to.Color && c.Load.P99 > most {
			worst, most = r, c.Load.P99
		}
	}
	if worst == nil {
		return ""
	}
	slices.Sort(all)
	median := all[(len(all)-1)/2]
	stands := configuredLimitOrDefault(h.P99, service, to.Color, max(minP99Limit, time.Duration(limit*float64(median))))
	if most <= stands {
		return ""
	}
	most, stands = roundApart(most, stands)
	return fmt.Sprintf("%s: p99 latency is %s; the limit is %s", processLabel(worst), most, stands)
}

// roundingTolerance is a tolerance, because reports have one decimal.
const roundingTolerance = 1.02

// serviceLoad is the present load of a service.
type serviceLoad struct {
	processCount                                         int // of the colour
	requestRate, inFlight, peakRequestRate, peakInFlight float64
	unmeasuredProcess                                    string // a process that starts requests but does not report its load
}

func sumServiceLoad(service string, to Takeover, reports []sdk.Report) (l serviceLoad) {
	for i := range reports {
		r := &reports[i]
		if r.Identity.Service != service || r.Leaving || r.Identity.Color == sdk.Neutral {
			continue
		}
		c, _ := r.Of(to.Channel)
		if c.Load.Revision == 0 && c.Starts.Blue+c.Starts.Green > 0 {
			l.unmeasuredProcess = processLabel(r)
		}
		if r.Identity.Color == to.Color {
			l.processCount++
		}
		l.requestRate += c.Load.Started.Blue + c.Load.Started.Green
		l.inFlight += c.Load.InFlight
		l.peakRequestRate, l.peakInFlight = max(l.peakRequestRate, c.Load.Peak), max(l.peakInFlight, c.Load.PeakInFlight)
	}
	return l
}

// processLabel returns the service, colour, host and PID of a process for display.
func processLabel(r *sdk.Report) string {
	return fmt.Sprintf("%s/%s %s:%d", r.Identity.Service, r.Identity.Color, r.Identity.Host, r.Identity.PID)
}

// configuredLimitOrDefault returns the plan's value for the service and colour, or else for the service. If the plan
// has neither, it returns shown.
func configuredLimitOrDefault[V any](values map[string]V, service string, color sdk.Color, shown V) V {
	for _, name := range []string{service + "/" + color.String(), service} {
		if v, ok := values[name]; ok {
			return v
		}
	}
	return shown
}

// logs checks the number of log records that the processes write for requests of a colour.
func logs(e *plan.ErrorLogs, channel string, color sdk.Color, reports []sdk.Report) Answer {
	logged, started, counting := 0.0, 0.0, 0
	for i := range reports {
		r := &reports[i]
		c, known := r.Of(channel)
		if !known || !slices.Contains(r.Caps, LogsPart) {
			continue
		}
		counting++
		logged += float64(c.Load.Errors.Of(color))
		if e.Warnings {
			logged += float64(c.Load.Warnings.Of(color))
		}
		started += c.Load.Started.Of(color) * time.Minute.Seconds()
	}
	text := textLoggedErrors.New(logged, message.Color(color), counting)
	switch {
	case counting == 0:
		return newAnswer(NoData, textNoLogCounts.New())
	case e.Max != nil && logged > *e.Max:
		return newAnswer(Fails, textMaxErrors.New(text, *e.Max))
	case e.PerRequest != nil && logged > 0 && started == 0:
		return newAnswer(NoData, textErrorsWithoutRequests.New(text))
	case e.PerRequest != nil && logged > *e.PerRequest*started:
		return newAnswer(Fails, textErrorsInRequests.New(text, math.Floor(started), *e.PerRequest))
	}
	return newAnswer(Passes, text)
}

// uptime checks the time since the start of each process of a colour.
func uptime(least time.Duration, now time.Time, services []string, color sdk.Color, reports []sdk.Report) Answer {
	for _, service := range services {
		n := 0
		for i := range reports {
			r := &reports[i]
			if r.Identity.Service != service || r.Identity.Color != color || r.Leaving {
				continue
			}
			n++
			if up := now.Sub(r.Identity.Start.Add(r.ClockOffset)); up < least {
				return newAnswer(NoData, textUptime.New(processLabel(r), up.Truncate(time.Second), least))
			}
		}
		if n == 0 {
			return newAnswer(NoData, textNoProcess.New(service, message.Color(color)))
		}
	}
	return passingAnswer("all processes have run for at least %s", least)
}
