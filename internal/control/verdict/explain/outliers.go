package explain

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
)

const (
	// maxUsers is the largest number of users that can explain a signal.
	maxUsers = 5
	// restEvidence shows that the remaining requests are worse than tolerated too, however much the outliers stand out.
	restEvidence = 1.5 * stats.Certain
)

// findWorstHosts returns the hosts that stand out, if the others are within the tolerated rate. They are
// one host, or up to a third of all, such as a zone.
func findWorstHosts(service string, byHost map[string]stats.Counts, tolerated float64) (o outliers) {
	var all, worst stats.Counts
	for _, n := range byHost {
		all = all.Plus(n)
	}
	hosts := slices.SortedFunc(maps.Keys(byHost), func(a, b string) int {
		return cmp.Or(cmp.Compare(byHost[b].EvidenceAbove(all.Rate()), byHost[a].EvidenceAbove(all.Rate())), cmp.Compare(a, b))
	})
	strongest := stats.Possible
	for i, host := range hosts[:(len(hosts)+1)/3] {
		worst = worst.Plus(byHost[host])
		others := all.Minus(worst)
		// Some hosts are always the worst ones, so the evidence pays for their selection.
		switch evidence := worst.EvidenceAgainst(others) - stats.LogBinomial(int64(len(hosts)), int64(i+1)); {
		case evidence <= strongest:
		case worst.Rate() <= tolerated:
		case others.EvidenceAbove(tolerated) < min(max(evidence, stats.Certain)/2, restEvidence):
			strongest = evidence
			o = outliers{service: service, hosts: slices.Sorted(slices.Values(hosts[:i+1])), bad: worst.Bad, isCertain: evidence >= stats.Certain}
		}
	}
	return o
}

// isFirstOfManyHosts reports whether the new code has one host so far. Its slowness may be that of the host.
func isFirstOfManyHosts(newHosts, oldHosts int) bool { return newHosts == 1 && oldHosts > 2 }

// orWorstUsers returns hosts that are certain. Otherwise it prefers the few users who have most of the failed or
// rejected requests, if there are such users.
func (o outliers) orWorstUsers(s *aggregate.Service, isFailure bool, is stats.Counts, tolerated float64) outliers {
	if o.isCertain {
		return o
	}
	var counts []int64
	for u, n := range s.Users {
		if u.IsFailure == isFailure {
			counts = append(counts, n)
		}
	}
	slices.Sort(counts)
	users, bad, excess := 0, int64(0), is.Excess(tolerated)
	for _, n := range slices.Backward(counts[max(0, len(counts)-maxUsers):]) {
		users, bad = users+1, bad+n
		needed := 0.8 * excess
		if is.Minus(stats.Counts{Bad: bad, Total: bad}).EvidenceAbove(tolerated) < restEvidence {
			needed = excess / 2
		}
		if float64(bad) >= needed {
			return outliers{users: users, bad: bad, isCertain: bad >= int64(users)*stats.MinEvents}
		}
	}
	return o
}

// withCallees returns a service and then the services that it calls. A caller shows their faults, so their hosts may be
// the cause too.
func (x *Explainer) withCallees(service string) []string {
	return append([]string{service}, slices.Sorted(maps.Keys(x.Fleet.Service(service).Callees))...)
}
