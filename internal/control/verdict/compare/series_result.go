package compare

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// suspicionSlots is how long a suspicion lasts after its last bad interval.
const suspicionSlots = aggregate.SlotsPerMinute * 5 / 4

// testSeries returns a signal for each series with noticeable evidence.
func (t *serviceTests) testSeries(threshold float64) (found []Signal) {
	for _, s := range t.series {
		s.collectSamples()
		s.test.Threshold = threshold
		s.evidence = s.test.Evaluate(s.samples)
		if s.Harm == Shift {
			s.requireWholeShift()
		}
	}
	for _, s := range t.series {
		if !s.evidence.IsWorse && s.evidence.PeakStrength < stats.Noticeable {
			continue
		}
		signal := newSignal(t.mostSpecific(s).figures(), s.Harm, s.Kind.Measure(), "")
		signal.Series, signal.Strength, signal.FollowsShare = s, s.evidence.PeakStrength, s.followsShare
		signal.Level = s.level(outcome.SlotOf(t.Fleet.ReportedUntil))
		hasConcurrentProof := signal.Level == Proven && s.followsShare
		signal.IsAgainstPast = s.lastBad().PastRate > 0 && !hasConcurrentProof
		found = append(found, signal)
	}
	return found
}

func (s *Series) lastBad() stats.Sample { return s.samples[s.evidence.LastBadIndex] }

func (s *Series) figures() Figures {
	is, was := s.CountsAfter(s.Onset())
	f := figuresOf(s.Key, is, was)
	f.Limit = s.limit
	return f
}

func (s *Series) level(now outcome.Slot) Level {
	isTentative := func(sample stats.Sample) bool { return sample.IsTentative }
	switch is, was := s.CountsAfter(s.Onset()); {
	case s.evidence.IsWorse && s.evaluateWithout(isTentative).IsWorse:
		return Proven
	case !s.isSuspect(now):
		return Weak
	case s.evidence.IsWorse:
		return Likely
	case !s.IsLatency() && is.Rate() >= was.Rate()+plainRate:
		return Plain
	}
	return Suspect
}

// isSuspect reports whether the new code looks worse at present. Bursts of failures stop looking so after half
// a minute, if the old code has had about as many at other times.
func (s *Series) isSuspect(now outcome.Slot) bool {
	switch {
	case s.evidence.PeakStrength < stats.Suspicious:
		return false
	case s.lastBad().To+suspicionSlots < now:
		return false
	case s.IsLatency() || s.evidence.IsWorse:
		return true
	}
	if is, _ := s.CountsAfter(0); is.Rate() > clearlyMore*s.test.Ratio*s.oldCode(0).All.Rate() {
		return true
	}
	isOld := func(sample stats.Sample) bool { return sample.To+aggregate.SlotsPerMinute/2 < now }
	return s.evaluateWithout(isOld).PeakStrength >= stats.Suspicious
}

// mostSpecific returns the series of the one method that shows the same difference, if only one does. If several do,
// it returns that of all methods.
func (t *serviceTests) mostSpecific(of *Series) *Series {
	hasSum := slices.ContainsFunc(t.series, func(s *Series) bool { return s.IsWhole && s.Kind == of.Kind })
	if of.IsBackground() || of.Harm == Shift || !hasSum { // none of them has methods
		return of
	}
	var whole, method *Series
	methods := map[string]bool{}
	for _, s := range t.series {
		switch {
		case s.Kind != of.Kind:
		case s.IsLatency() != of.IsLatency():
		case s.evidence.PeakStrength < max(stats.Noticeable, of.evidence.PeakStrength/clearlyMore):
		case s.IsWhole:
			whole = stronger(whole, s)
		default:
			method, methods[s.Operation] = stronger(method, s), true
		}
	}
	if len(methods) > 1 {
		return cmp.Or(whole, of)
	}
	return cmp.Or(method, of)
}

func stronger(best, next *Series) *Series {
	if best == nil || next.evidence.PeakStrength > best.evidence.PeakStrength {
		return next
	}
	return best
}

// countsAllFailures reports whether the series has the failures of all operations of its kind.
func (s *Series) countsAllFailures() bool {
	return s.IsWhole && !s.IsLatency() && !s.Kind.IsEvent()
}

// FailsPlainly reports whether a tenth or more of a service's requests seem to fail, and a smaller share would help.
func FailsPlainly(all []Signal, now outcome.Slot) bool {
	for i := range all {
		switch s := all[i].Series; {
		case s == nil, all[i].Harm == Unrelated:
		case !s.IsWhole, s.IsLatency():
		case !s.followsShare:
		case s.isSuspect(now):
			if is, was := s.CountsAfter(s.Onset()); is.Bad >= plainFailures && is.Rate() >= s.ToleratedRate(was)+plainRate {
				return true
			}
		}
	}
	return false
}

// TestedRequests returns the number of the new code's requests in the busiest series of a service.
func (r *Result) TestedRequests(service string) (n int64) {
	for _, s := range r.Series[service] {
		n = max(n, s.testedRequests())
	}
	return n
}

func (s *Series) testedRequests() (n int64) {
	if s.countsAllFailures() {
		for _, sample := range s.samples {
			n += sample.New.Total
		}
	}
	return n
}
