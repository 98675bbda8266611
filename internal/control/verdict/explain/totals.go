package explain

import (
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// usualFanOut is the number of calls to one service that any request may make.
const usualFanOut = 2

// inTotals looks for outliers in the totals. One operation may have too few requests to show sick hosts, and a caller
// cannot show them at all. So it also looks in the sum of each service's calls, whether that has a signal or not.
func (x *Explainer) inTotals(t *compare.TotalsSource, isFailure bool) outliers {
	own := x.Fleet.Service(t.Operation.Service)
	is, byHost := t.Count(&t.Operation.New), countByHost(t.Operation, t.Count, stats.Tally.Step)
	best := findWorstHosts(own.Name, byHost, t.ToleratedInStep)
	for _, service := range x.withCallees(own.Name) {
		if best.isCertain {
			break
		}
		switch sick := findSickHosts(x.Fleet.Service(service).AllCalls, t); {
		case sick.bad == 0:
		case service == own.Name:
			if sick.haveBadRequests(byHost) {
				best = sick.outliers
			}
		case float64(sick.bad) < is.Settled.Excess(t.ToleratedInStep)/2:
		case sick.reachEnough(is, own.AllCalls):
			best = sick.outliers
		case sick.isCertain:
			best.isPartial = true
		}
	}
	if t.HasUsers {
		return best.orWorstUsers(own, isFailure, is.All(), t.ToleratedInAll)
	}
	return best
}

// sickHosts describes the hosts that stand out among all calls of a service.
type sickHosts struct {
	outliers
	calls     *aggregate.Operation
	rate      float64 // the part of the service's calls that are bad on these hosts
	tolerated float64 // the part that may be bad on the others
}

// findSickHosts looks in the present step, and then in all steps: a host may not have reported the step yet.
func findSickHosts(calls *aggregate.Operation, t *compare.TotalsSource) sickHosts {
	usual := t.ToleratedRatio*t.Count(&calls.Old).All().Rate() + stats.TallyMargin
	sick := sickHosts{calls: calls, tolerated: max(t.ToleratedInStep, usual)}
	for _, period := range []func(stats.Tally) stats.Counts{stats.Tally.Step, stats.Tally.All} {
		switch o := findWorstHosts(calls.Service, countByHost(calls, t.Count, period), sick.tolerated); {
		case o.bad == 0:
		case o.isCertain || !sick.isCertain:
			sick.outliers = o
			sick.rate = max(sick.rate, float64(o.bad)/float64(max(o.bad, period(t.Count(&calls.New)).Total)))
		}
	}
	return sick
}

// haveBadRequests reports whether an operation of their own service is within the tolerance without the hosts.
func (s sickHosts) haveBadRequests(byHost map[string]stats.Counts) bool {
	var theirs, others stats.Counts
	for host, n := range byHost {
		if slices.Contains(s.hosts, host) {
			theirs = theirs.Plus(n)
		} else {
			others = others.Plus(n)
		}
	}
	return theirs.Bad > 0 && others.EvidenceAbove(s.tolerated) < restEvidence
}

// reachEnough reports whether enough requests of a caller's operation meet the hosts to explain its bad ones.
func (s sickHosts) reachEnough(is stats.Tally, caller *aggregate.Operation) bool {
	made := float64(s.calls.New.Sum(outcome.Ended).All()) / float64(max(1, is.All().Total, caller.New.Sum(outcome.Ended).All()))
	rate := s.tolerated + 1 - math.Pow(1-s.rate, max(usualFanOut, made))
	return is.Step().EvidenceAbove(rate) < stats.Certain
}

func countByHost(o *aggregate.Operation, count aggregate.Counter, period func(stats.Tally) stats.Counts) map[string]stats.Counts {
	byHost := map[string]stats.Counts{}
	for _, h := range o.NewByHost {
		if n := period(count(h.Operation)); n.Total > 0 {
			byHost[h.Host] = byHost[h.Host].Plus(n)
		}
	}
	return byHost
}

// inDurations returns the hosts on which an operation is slow, unless it is slow in most of several processes.
func (x *Explainer) inDurations(d *compare.DurationSource) outliers {
	var slow []string
	for _, h := range d.Operation.NewByHost {
		if d.IsSlow(h.Operation) {
			slow = append(slow, h.Host)
		}
	}
	s := x.Fleet.Service(d.Operation.Service)
	if 2*len(slow) > len(d.Operation.NewByHost) && !isFirstOfManyHosts(s.New.Processes, s.Old.Processes) {
		return outliers{}
	}
	slices.Sort(slow)
	return outliers{service: s.Name, hosts: slices.Compact(slow), isCertain: true}
}
