package cause

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Suspect is what the verdict has found. It is zero after a stop for another reason, such as an operator's abort.
type Suspect struct {
	Service, Operation string
	HasBadResults      bool // the verdict is about failures, statuses or business outcomes
	IsSlow             bool
}

// minEvidence is the log-likelihood ratio from which results count as unusual without a verdict. Chance reaches it
// in about one comparison of 4,000.
const minEvidence = 6

// Find returns the worst operation in the counts of a channel, or nil if none stands out. newCode is the colour
// with the new code, or neutral if both colours run the same code. Failures that the old code has too are no cause.
func Find(table counts.Table, newCode sdk.Color, suspect Suspect) *Cause {
	c := sum(table)
	all := c.candidates(newCode)
	eligible := filter(all, func(k candidate) bool {
		isSuspect := k.Service == suspect.Service
		return isSuspect && suspect.HasBadResults || (isSuspect || suspect.Service == "") && k.evidence >= minEvidence
	})
	if len(eligible) == 0 {
		return c.describeSuspect(suspect, newCode)
	}
	if inside := filter(eligible, func(k candidate) bool { return !c.isOutside[k.Service] }); len(inside) > 0 {
		eligible = inside
	}
	worst := worstOfService(all, eligible[0])
	if named := filter(eligible, func(k candidate) bool { return k.Operation != "" && k.Operation == suspect.Operation }); len(named) > 0 {
		worst = named[0]
	}
	return c.describe(c.followCalls(all, worst), all)
}

// candidate is a bad result that an operation has more often than expected.
type candidate struct {
	counts.Key
	color    sdk.Color
	result   outcome.Mark
	evidence float64
	excess   float64 // the number of unexpected results
}

func filter(all []candidate, keeps func(candidate) bool) []candidate {
	return slices.DeleteFunc(slices.Clone(all), func(k candidate) bool { return !keeps(k) })
}

func (c *sums) sortedPlaces() []counts.Key {
	return slices.SortedFunc(maps.Keys(c.places), counts.Key.Compare)
}

// candidates returns the one with the most evidence first.
func (c *sums) candidates(newCode sdk.Color) (all []candidate) {
	for _, at := range c.sortedPlaces() {
		for _, color := range sdk.Colors {
			if newCode != sdk.Neutral && color != newCode {
				continue
			}
			for _, m := range c.places[at][color].Marks {
				if m.IsFailure() || m.Kind == outcome.Rejected || m.Kind == outcome.Missed {
					evidence, excess := c.places[at].compare(m.Mark, color, newCode != sdk.Neutral)
					all = append(all, candidate{at, color, m.Mark, evidence, excess})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.evidence, a.evidence) })
	return filter(all, func(k candidate) bool { return k.evidence > 0 })
}

// compare returns the evidence that a colour has a result more often than the other colour, in the whole release or
// lately. If the other colour has no old code, the earlier requests of the colour itself are a reference too.
func (b *byColor) compare(result outcome.Mark, color sdk.Color, hasOldCode bool) (evidence, excess float64) {
	bad, all := b[color].Of(result), b[color].Sum(outcome.Ended)
	otherBad, otherAll := b[color.Other()].Of(result), b[color.Other()].Sum(outcome.Ended)
	for _, period := range []func(outcome.Tally) int64{outcome.Tally.All, outcome.Tally.Step, func(t outcome.Tally) int64 { return t.Recent }} {
		own := ratio{float64(period(bad)), float64(period(all))}
		references := []ratio{{float64(period(otherBad)), float64(period(otherAll))}}
		if !hasOldCode {
			references = append(references, ratio{float64(bad.All()) - own.bad, float64(all.All()) - own.all})
		} else if otherAll.All() == 0 {
			references = []ratio{{all: own.all}} // work that the old code has not done is expected to succeed
		}
		for _, usual := range references {
			if e := own.evidenceAgainst(usual); e > evidence {
				evidence, excess = e, own.bad-own.all*usual.bad/usual.all
			}
		}
	}
	return evidence, excess
}

type ratio struct{ bad, all float64 }

// evidenceAgainst returns the log-likelihood ratio for a higher rate than the usual one; 0 if it is not higher.
func (r ratio) evidenceAgainst(usual ratio) float64 {
	if r.all == 0 || r.bad*usual.all <= usual.bad*r.all {
		return 0
	}
	return r.logLikelihood() + usual.logLikelihood() - ratio{r.bad + usual.bad, r.all + usual.all}.logLikelihood()
}

func (r ratio) logLikelihood() float64 {
	if r.bad == 0 || r.bad >= r.all {
		return 0
	}
	return r.bad*math.Log(r.bad/r.all) + (r.all-r.bad)*math.Log1p(-r.bad/r.all)
}

// worstOfService replaces a candidate without an operation by a more precise one of its service. The view of the
// callers stays if the service itself has seen few of the failures.
func worstOfService(all []candidate, k candidate) candidate {
	const reportedPart = 0.25 // the report of the service may be older than those of its callers
	own := filter(all, func(o candidate) bool {
		return o.Service == k.Service && o.color == k.color && o.Kind != outcome.Attempt && o.result.IsFailure() == k.result.IsFailure()
	})
	excess := 0.0
	for _, o := range own {
		if o.result == failed {
			excess += o.excess
		}
	}
	if k.Kind == outcome.Attempt {
		if excess < reportedPart*k.excess {
			return k
		}
		k = own[0]
	}
	if named := filter(own, func(o candidate) bool { return o.Operation != "" && o.evidence >= minEvidence }); k.Operation == "" && len(named) > 0 {
		return named[0] // brief reports have only sums, and the witnesses have the names
	}
	return k
}

// followCalls goes from a service to the called one whose failures explain at least half of its own.
func (c *sums) followCalls(all []candidate, k candidate) candidate {
	visited := map[string]bool{}
	for k.result.IsFailure() {
		visited[k.Service] = true
		i := slices.IndexFunc(all, func(o candidate) bool {
			explained := min(o.excess, float64(c.failedCalls[callEdge{k.Service, o.Service, k.color}]))
			isUnusual := o.evidence >= min(minEvidence, k.evidence/2)
			return o.Kind == outcome.Attempt && o.color == k.color && !visited[o.Service] && isUnusual && 2*explained >= k.excess
		})
		if i < 0 {
			break
		}
		k = worstOfService(all, all[i])
	}
	return k
}
