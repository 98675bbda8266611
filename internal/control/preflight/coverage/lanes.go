package coverage

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LaneLeak names callers that can reach a lane with requests that do not belong to it.
type LaneLeak struct {
	Text, Remedy message.Message
}

// FindLaneLeaks returns the leaks of a lane with these services. It also names callers that a service has declared
// as intended, because a declaration keeps no request out of a lane.
func FindLaneLeaks(services []string, reports []sdk.Report, now time.Time) (leaks []LaneLeak) {
	all := readProcesses(reports)
	for _, service := range services {
		a := &analysis{Channel: &sdk.Channel{}, Reports: reports, Now: now, service: service, all: all}
		a.own = filter(all, func(p *process) bool { return p.Identity.Service == service && !p.Leaving })
		leaks = slices.Concat(leaks, a.findPlainCallersOfLane(), a.findOldCallersOfLane())
	}
	return leaks
}

// findPlainCallersOfLane uses the calls that the baseline has received too, so it works before the lane has a process.
func (a *analysis) findPlainCallersOfLane() []LaneLeak {
	var methods, hosts []string
	for _, w := range a.arrivals(census.GRPC, census.Dubbo, census.HTTP) {
		strangers, hasCaller := a.sendersWithoutSDK(w)
		if !hasCaller {
			strangers = w.Senders
		}
		if !hasCaller || len(strangers) > 0 {
			methods, hosts = append(methods, describeMethod(w)), append(hosts, strangers...)
		}
	}
	if len(methods) == 0 {
		return nil
	}
	return []LaneLeak{{leakPlainCallers.New(a.service, list(methods), a.describeSenders(sortedSet(hosts)), a.service), remedyPlainCallers.New()}}
}

// findOldCallersOfLane finds the callers whose SDK uses the instances of lanes if a service has no others.
func (a *analysis) findOldCallersOfLane() []LaneLeak {
	if slices.ContainsFunc(a.own, func(p *process) bool { return p.Identity.Lane == "" }) {
		return nil
	}
	names := collect(a.own, func(p *process) []string { return slices.Concat(p.records, p.interfaces) })
	callers := collect(a.all, func(p *process) []string {
		if p.SDK == "" && p.Identity.Lane == "" && !p.Leaving && overlaps(p.references, names) {
			return []string{p.Identity.Service}
		}
		return nil
	})
	if len(callers) == 0 {
		return nil
	}
	return []LaneLeak{{leakOldCallers.New(a.service, list(callers)), remedyOldCallers.New(a.service)}}
}
