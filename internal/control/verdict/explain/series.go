package explain

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// inSeries looks for outliers in the intervals since a difference began.
func (x *Explainer) inSeries(s *compare.Series) outliers {
	since := s.Onset()
	is, was := s.CountsAfter(since)
	best, tolerated := x.hostsOfSeries(s, since), s.ToleratedRate(was)
	if !s.IsLatency() {
		best = best.orWorstUsers(x.Fleet.Service(s.Service), true, is, tolerated)
	}
	for _, service := range slices.Sorted(slices.Values(x.withCallees(s.Service))) {
		for _, other := range x.Series[service] {
			switch {
			case best.isCertain:
				return best
			case other == s:
			case !other.IsWhole:
			case other.IsLatency() != s.IsLatency():
			case (other.Harm == compare.Breakage) == (s.Harm == compare.Breakage):
				if o := x.hostsOfSeries(other, since); float64(o.bad) >= max(1, is.Excess(tolerated)/2) {
					best = o
				}
			}
		}
	}
	return best
}

// hostsOfSeries returns the hosts that stand out in the new code's requests after a slot.
func (x *Explainer) hostsOfSeries(s *compare.Series, since outcome.Slot) outliers {
	byHost, oldHosts := map[string]stats.Counts{}, map[string]bool{}
	for _, part := range s.Parts {
		for in := range x.Fleet.IntervalsOf(part) {
			n := s.CountBad(in.Counts)
			if part.Kind != s.Kind { // the requests among which errors were logged, or clients have left
				n.Bad = 0
			}
			if in.Color != x.Fleet.New {
				oldHosts[in.Host] = true
			} else if in.To > since {
				byHost[in.Host] = byHost[in.Host].Plus(n)
			}
		}
	}
	maps.DeleteFunc(byHost, func(_ string, n stats.Counts) bool { return n.Total == 0 })
	for host, n := range byHost { // see [outcome.Counts.Clamp]
		byHost[host] = stats.Counts{Bad: max(0, n.Bad), Total: n.Total}
	}
	_, was := s.CountsAfter(since)
	tolerated := s.ToleratedRate(was)
	if s.Harm != compare.Breakage && isFirstOfManyHosts(len(byHost), len(oldHosts)) {
		for host, n := range byHost {
			if n.Rate() > tolerated {
				return outliers{service: s.Service, hosts: []string{host}, bad: n.Bad, isCertain: true}
			}
		}
	}
	return findWorstHosts(s.Service, byHost, tolerated)
}
