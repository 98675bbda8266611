package gate

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// explanation is a cause of bad requests other than the code. The zero value means that none is known.
type explanation struct {
	service   string
	hosts     string // the few hosts that have the bad requests
	users     int    // the number of users who have them
	bad       int64  // the requests that it explains
	isCertain bool   // false: chance may have put the bad requests there
	// isDoubt means that sick hosts are the cause only if each request calls their service unusually often.
	isDoubt bool
}

// Logarithms of likelihood ratios.
const (
	possibleHostEvidence = 1.0 // some hosts may differ from the others
	certainHostEvidence  = 8.0 // they do
	otherHostsEvidence   = 4.0 // the other hosts are worse than tolerated too
)

// explain looks for another cause of what a comparison has noticed. A caller shows the faults of the
// services that it calls, so their hosts may be the cause too.
func (j *healthAnalysis) explain(s *serviceAnalysis, c *comparison) explanation {
	since := c.samples[c.evidence.peakStartIndex].startSlot
	is, was := c.countsAfterSlot(since)
	excess := float64(is.bad) - c.toleratedRate(was)*float64(is.total)
	best := j.explainByHosts(c, since)
	if !c.isLatency() && !best.isCertain {
		best = cmp.Or(j.totals[s.name].explainByUsers(true, is, c.toleratedRate(was)), best)
	}
	for _, other := range j.services {
		if other != s && !s.transitiveCallees[other.name] {
			continue
		}
		for i := range other.comparisons {
			o := &other.comparisons[i]
			if best.isCertain || o == c || !o.coversAllOperations || o.isLatency() != c.isLatency() || o.isExtreme != c.isExtreme {
				continue
			}
			if e := j.explainByHosts(o, since); e.bad > 0 && float64(e.bad) >= excess/2 {
				best = e
			}
		}
	}
	return best
}

// toleratedRate returns about the highest part of bad requests that the new code may have.
func (c *comparison) toleratedRate(old requestCounts) float64 {
	return min(1, c.test.toleratedRatio*max(old.badRate(), float64(100-cmp.Or(c.percentile, 100))/100)+c.test.toleratedMargin)
}

// explainByHosts judges the new code's requests after a slot again without its worst hosts.
func (j *healthAnalysis) explainByHosts(c *comparison, since outcome.Slot) explanation {
	byHost, oldHosts := map[string]requestCounts{}, map[string]bool{}
	for _, part := range c.parts {
		for in := range j.counts.intervalsOf(part) {
			n := c.countBadRequests(in.Counts, c.newSlowThreshold)
			if c.kind == outcome.Log && part.kind != outcome.Log {
				n.bad = 0
			}
			if in.color != j.New {
				oldHosts[in.host] = true
			} else if in.To > since && n.total > 0 {
				byHost[in.host] = byHost[in.host].plus(n)
			}
		}
	}
	_, was := c.countsAfterSlot(since)
	tolerated := c.toleratedRate(was)
	if c.isLatency() && !c.isExtreme && len(byHost) == 1 && len(oldHosts) > 2 { // more hosts will follow
		for host, n := range byHost {
			if n.badRate() > tolerated {
				return explanation{service: c.service, hosts: host, bad: n.bad, isCertain: true}
			}
		}
	}
	e, _ := findWorstHosts(c.service, byHost, tolerated)
	return e
}

// findWorstHosts returns the hosts that stand out, if the others are within the tolerated rate. They are
// one host, or up to a third of all, such as a zone.
func findWorstHosts(service string, byHost map[string]requestCounts, tolerated float64) (e explanation, names []string) {
	var all, worst requestCounts
	for _, n := range byHost {
		all = all.plus(n)
	}
	hosts := slices.SortedFunc(maps.Keys(byHost), func(a, b string) int {
		return cmp.Or(cmp.Compare(byHost[b].evidenceAbove(all.badRate()), byHost[a].evidenceAbove(all.badRate())), cmp.Compare(a, b))
	})
	strongest := possibleHostEvidence
	for i, host := range hosts[:(len(hosts)+1)/3] {
		worst = worst.plus(byHost[host])
		others := requestCounts{all.bad - worst.bad, all.total - worst.total}
		// Some hosts are always the worst ones, so the evidence pays for their selection.
		evidence := worst.evidenceAgainst(others) - logBinomial(int64(len(hosts)), int64(i+1))
		if evidence > strongest && worst.badRate() > tolerated && others.evidenceAbove(tolerated) < max(otherHostsEvidence, min(evidence/2, 3*otherHostsEvidence)) {
			strongest, names = evidence, slices.Sorted(slices.Values(hosts[:i+1]))
			e = explanation{service: service, hosts: formatNames(names), bad: worst.bad, isCertain: evidence >= certainHostEvidence}
		}
	}
	return e, names
}

// logLikelihood returns the logarithm of the chance of the requests at a rate of bad ones.
func (t requestCounts) logLikelihood(rate float64) float64 {
	const least = 1e-9
	return float64(t.bad)*math.Log(max(least, rate)) + float64(t.total-t.bad)*math.Log(max(least, 1-rate))
}

// evidenceAbove returns the logarithm of the likelihood ratio for a rate above the given one.
func (t requestCounts) evidenceAbove(rate float64) float64 {
	if t.badRate() <= rate {
		return 0
	}
	return t.logLikelihood(t.badRate()) - t.logLikelihood(rate)
}

// evidenceAgainst returns the logarithm of the likelihood ratio for a higher rate than other requests have.
func (t requestCounts) evidenceAgainst(other requestCounts) float64 {
	if t.badRate() <= other.badRate() {
		return 0
	}
	both := t.plus(other)
	return t.logLikelihood(t.badRate()) + other.logLikelihood(other.badRate()) - both.logLikelihood(both.badRate())
}
