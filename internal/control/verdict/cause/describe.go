package cause

import (
	"cmp"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// describe returns the cause for the selected candidate.
func (c *sums) describe(k candidate, all []candidate) *Cause {
	sets := slices.DeleteFunc(slices.Clone(c.examples), func(s reportedSet) bool {
		isOperation := s.place.Service == k.Service && s.place.Kind == k.Kind && (k.Operation == "" || s.place.Operation == k.Operation)
		isResult := s.Result == k.result || s.Result.IsFailure() && k.result.IsFailure()
		return !isOperation || !isResult || sdk.Color(s.Color) != k.color
	})
	var found *Cause
	switch {
	case k.result.Kind == outcome.Rejected:
		found = c.newCause(k.Key, k.color, k.result, Rejected, k.result.Name)
	case k.result.Kind == outcome.Missed:
		found = c.newCause(k.Key, k.color, k.result, Missed, k.result.Name)
	case k.Kind == outcome.Attempt:
		found = c.newCause(k.Key, k.color, failed, FailedForCallers, commonestResult(sets))
	default:
		found = c.newCause(k.Key, k.color, failed, Failed, commonestFailure(k, all))
	}
	hasOtherStatus := func(s reportedSet) bool { return s.Result.Name != found.Status }
	if matching := slices.DeleteFunc(slices.Clone(sets), hasOtherStatus); len(matching) > 0 {
		sets = matching
	}
	found.Examples = bestExamples(sets)
	return found
}

func (c *sums) newCause(at counts.Key, color sdk.Color, bad outcome.Mark, symptom Symptom, status string) *Cause {
	count := func(m outcome.Mark) sdk.PerColor[int64] {
		return sdk.PerColor[int64]{Blue: c.places[at][sdk.Blue].Of(m).All(), Green: c.places[at][sdk.Green].Of(m).All()}
	}
	return &Cause{Service: at.Service, Operation: at.Operation, Symptom: symptom, Color: color, Bad: count(bad), All: count(outcome.Mark{Kind: outcome.Ended}), Status: status}
}

// commonestFailure returns the status with the most unexpected failures. A failure may have both a code and a more
// precise cause, such as a panic. The cause counts twice, so that it wins.
func commonestFailure(k candidate, all []candidate) (status string) {
	most := 0.0
	for _, o := range all {
		if o.result.Kind == outcome.FailedAs {
			o.excess *= 2
		}
		if o.Key == k.Key && o.color == k.color && o.result.IsFailure() && o.result != failed && o.excess > most {
			status, most = o.result.Name, o.excess
		}
	}
	return status
}

func commonestResult(sets []reportedSet) (status string) {
	sums := map[string]int64{}
	for _, s := range sets {
		if sums[s.Result.Name] += s.Count; sums[s.Result.Name] > sums[status] {
			status = s.Result.Name
		}
	}
	return status
}

var traceByState = [...]Trace{outcome.Untraced: Untraced, outcome.Unsampled: Unsampled, outcome.Sampled: Sampled}

// bestExamples returns the most useful examples, with each ID once.
func bestExamples(sets []reportedSet) (best []Example) {
	type reported struct {
		outcome.Example
		process *sdk.Identity
	}
	var all []reported
	for _, s := range sets {
		for _, e := range s.Examples {
			all = append(all, reported{e, s.process})
		}
	}
	slices.SortStableFunc(all, func(a, b reported) int { return outcome.CompareExamples(a.Example, b.Example) })
	for i := 0; i < len(all) && len(best) < outcome.MaxExamples; i++ {
		trace, id := all[i].Trace, all[i].process
		e := Example{At: all[i].At.UTC(), Process: id.Service, Host: cmp.Or(id.Host, "?"), PID: id.PID, ID: trace.String(), Trace: traceByState[trace.State]}
		if id.Color != sdk.Neutral {
			e.Process += "/" + id.Color.String()
		}
		if !slices.ContainsFunc(best, func(o Example) bool { return o.ID == e.ID }) {
			best = append(best, e)
		}
	}
	return best
}

// describeSuspect returns the operation of a verdict that is not about bad results; nil if it is unknown.
func (c *sums) describeSuspect(s Suspect, newCode sdk.Color) *Cause {
	if s.HasBadResults || newCode == sdk.Neutral {
		return nil
	}
	var worst counts.Key
	most := 0.0
	for _, at := range c.sortedPlaces() {
		if at.Service != s.Service || at.Operation == "" {
			continue
		}
		if at.Operation == s.Operation {
			worst = at
			break
		}
		if slowdown := c.places[at].slowdown(newCode); s.IsSlow && slowdown > most {
			worst, most = at, slowdown
		}
	}
	if worst.Operation == "" {
		return nil
	}
	var commonest outcome.MarkTally
	for _, m := range c.places[worst][newCode].Marks {
		if isStatus := outcome.Answered <= m.Kind && m.Kind <= outcome.FailedWith; isStatus && m.All() > commonest.All() {
			commonest = m
		}
	}
	return c.newCause(worst, newCode, failed, Other, commonest.Name)
}

// slowdown ranks operations by the growth of their typical duration, weighted by the number of timed requests.
func (b *byColor) slowdown(color sdk.Color) float64 {
	sum := func(c sdk.Color, k outcome.MarkKind) float64 { return float64(b[c].Sum(k).All()) }
	timed, oldTimed := sum(color, outcome.Timed), sum(color.Other(), outcome.Timed)
	if timed == 0 || oldTimed == 0 {
		return 0
	}
	return (sum(color, outcome.BinSum)/timed - sum(color.Other(), outcome.BinSum)/oldTimed) * math.Sqrt(min(timed, oldTimed))
}
