package gate

import (
	"maps"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// Sick hosts in the totals. One operation may have too few requests to show them, and a caller cannot show them
// at all. So they are also looked for in the sum of each service's calls, whether that has a finding or not.

// usualFanOut is the number of calls to one service that any request may make.
const usualFanOut = 2

// explainByHostsOf returns the hosts that have the bad requests of an operation, in its service or behind it.
func (a *totalsAnalysis) explainByHostsOf(o *operationTotals, tolerated float64, count func(*outcome.Operation) tallyCounts) explanation {
	is, byHost := count(&o.newCode), o.countByHost(count, tallyCounts.step)
	best, _ := findWorstHosts(o.service, byHost, tolerated)
	for _, service := range slices.Insert(slices.Sorted(maps.Keys(a.service.transitiveCallees)), 0, o.service) {
		if best.isCertain || a.totals[service] == nil {
			continue
		}
		sick := a.findSickHosts(a.totals[service].sumOfCalls(), tolerated, count)
		switch {
		case sick.bad == 0:
		case service == o.service:
			if sick.haveBadRequests(byHost) {
				best = sick.explanation
			}
		case float64(sick.bad) < (float64(is.settled.bad)-tolerated*float64(is.settled.total))/2:
		case sick.reachEnough(is, a.sumOfCalls()):
			best = sick.explanation
		case sick.isCertain && best.bad == 0:
			best.isDoubt = true
		}
	}
	return best
}

// sickHosts describes the hosts that stand out among all calls of a service.
type sickHosts struct {
	explanation
	names     []string
	calls     *operationTotals
	rate      float64 // the part of the service's calls that are bad on these hosts
	tolerated float64 // the part that may be bad on the others
}

// findSickHosts looks in the present step, and then in all steps: a host may not have reported the step yet.
func (a *totalsAnalysis) findSickHosts(calls *operationTotals, tolerated float64, count func(*outcome.Operation) tallyCounts) sickHosts {
	usual := a.service.tolerance.FailureRatio*count(&calls.oldCode).all().badRate() + tallyMargin
	sick := sickHosts{calls: calls, tolerated: max(tolerated, usual)}
	for _, period := range []func(tallyCounts) requestCounts{tallyCounts.step, tallyCounts.all} {
		if e, names := findWorstHosts(calls.service, calls.countByHost(count, period), sick.tolerated); e.bad > 0 && (e.isCertain || !sick.isCertain) {
			sick.explanation, sick.names = e, names
			sick.rate = max(sick.rate, float64(e.bad)/float64(max(e.bad, period(count(&calls.newCode)).total)))
		}
	}
	return sick
}

// haveBadRequests reports whether an operation of their own service is within the tolerance without the hosts.
func (s sickHosts) haveBadRequests(byHost map[string]requestCounts) bool {
	var theirs, others requestCounts
	for host, n := range byHost {
		if slices.Contains(s.names, host) {
			theirs = theirs.plus(n)
		} else {
			others = others.plus(n)
		}
	}
	return theirs.bad > 0 && others.evidenceAbove(s.tolerated) < 3*otherHostsEvidence
}

// reachEnough reports whether enough requests of a caller's operation meet the hosts to explain its bad ones.
func (s sickHosts) reachEnough(is tallyCounts, caller *operationTotals) bool {
	made := float64(s.calls.newCode.Sum(outcome.Ended).All()) / float64(max(1, is.all().total, caller.newCode.Sum(outcome.Ended).All()))
	rate := s.tolerated + 1 - math.Pow(1-s.rate, max(usualFanOut, made))
	return is.step().evidenceAbove(rate) < certainHostEvidence
}

func (o *operationTotals) countByHost(count func(*outcome.Operation) tallyCounts, period func(tallyCounts) requestCounts) map[string]requestCounts {
	byHost := map[string]requestCounts{}
	for _, h := range o.newCodeByHost {
		if n := period(count(h.Operation)); n.total > 0 {
			byHost[h.host] = byHost[h.host].plus(n)
		}
	}
	return byHost
}
