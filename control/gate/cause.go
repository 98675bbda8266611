package gate

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// severity orders the states of findings. A finding without a state is too weak for a suspicion.
func severity(s State) int { return slices.Index([]State{Undecided, Different, Worse}, s) }

// collectFindings sets the findings and the notes of a verdict, and its wish for a retest.
func (j *healthAnalysis) collectFindings(h *Health) {
	all := j.crashFindings()
	for _, s := range j.services {
		all = append(all, j.historyFindings(s)...)
	}
	all = append(j.mergeTotalsFindings(all, j.totalsFindings()), j.findRequired(h.Operations)...)
	if j.isFinal {
		all = append(all, findUntriedWorkers(h.Operations, j.New, j.Now.Sub(j.Channel.Publish.At))...)
	}
	var candidates []Finding
	for _, f := range all {
		isAccepted := f.State != Worse && slices.Contains(j.Accepted, f.Name) || j.isExpected(f)
		if !isAccepted && f.retestPercent > 0 && h.RetestPercent != retest.ForFailures {
			h.RetestPercent = f.retestPercent
		}
		if !isAccepted && !f.isNote {
			candidates = append(candidates, f)
		} else if f.State != "" && j.Channel.Has(f.Service) {
			f.State = Different
			h.Notes = append(h.Notes, f)
		}
	}
	h.Findings = j.orderByCause(candidates)
}

// mergeTotalsFindings adds the findings of the totals to those of the history, so that each fault appears once.
func (j *healthAnalysis) mergeTotalsFindings(all, ofTotals []Finding) []Finding {
	fromHistory := len(all)
	for _, f := range ofTotals {
		namedOperations, isCovered := 0, false
		for _, other := range ofTotals {
			if other.Service == f.Service && other.Name == f.Name && other.Operation != "" {
				namedOperations, isCovered = namedOperations+1, severity(other.State) >= severity(f.State)
			}
		}
		i := slices.IndexFunc(all[:fromHistory], func(o Finding) bool {
			return o.Service == f.Service && o.Name == f.Name && (o.Operation == f.Operation || o.Operation == "" && namedOperations == 1)
		})
		switch {
		case f.Operation == "" && namedOperations == 1 && isCovered:
		case i < 0:
			all = append(all, f)
		case severity(f.State) > severity(all[i].State) || f.State == all[i].State && all[i].Operation != f.Operation:
			f.evidenceStrength, f.retestPercent = max(f.evidenceStrength, all[i].evidenceStrength), cmp.Or(f.retestPercent, all[i].retestPercent)
			all[i] = f
		}
	}
	return all
}

// calls reports whether a service calls another one, also through others.
func (j *healthAnalysis) calls(caller, callee string) bool {
	return slices.ContainsFunc(j.services, func(s *serviceAnalysis) bool { return s.name == caller && s.transitiveCallees[callee] })
}

// isExpected reports whether the plan declares a finding. A declared answer also covers the sum of the service's
// operations, and the callers that pass it on. Only tolerances excuse proven failures and slowness.
func (j *healthAnalysis) isExpected(f Finding) bool {
	if j.Settings == nil || f.State == Worse && (f.Measure == "" || f.Measure == measureDuration) {
		return false
	}
	return slices.ContainsFunc(j.Settings.Expect, func(name string) bool {
		service, _, _ := strings.Cut(name, " ")
		isIndirect := service == f.Service && f.Operation == "" || f.Measure == measureAnswer && j.calls(f.Service, service)
		return name == f.Name || name == f.Service+" "+f.Operation+" "+f.subject() || isIndirect && f.Result != "" && strings.HasSuffix(name, " "+f.subject())
	})
}

// orderByCause returns the findings with the most severe state, their causes and their effects, with the cause first.
// It gives all of them that state.
func (j *healthAnalysis) orderByCause(candidates []Finding) (found []Finding) {
	reaches, state := map[string]map[string]bool{}, Undecided
	for _, s := range j.services {
		reaches[s.name] = s.transitiveCallees
	}
	for _, f := range candidates {
		if severity(f.State) > severity(state) {
			state = f.State
		}
	}
	counts := func(f Finding) bool { return f.State == state }
	// causes reports whether a may be the cause of b. A cause needs less evidence than its effect: the
	// callers have seen the same failures, and one of them reaches the threshold first by chance.
	causes := func(a, b Finding) bool {
		isBehind := reaches[b.Service][a.Service] || j.isOutsideEffect(b, a)
		return isBehind && !reaches[a.Service][b.Service] && ((a.Limit > 0) == (b.Limit > 0) && a.Result == b.Result || counts(a)) &&
			(counts(a) || a.evidenceStrength >= b.evidenceStrength/3 && a.Of != unitProcesses)
	}
	for _, f := range candidates {
		if counts(f) || slices.ContainsFunc(candidates, func(effect Finding) bool { return counts(effect) && causes(f, effect) }) {
			found = append(found, f)
		}
	}
	for i, f := range found {
		found[i].IsPassedOn = slices.ContainsFunc(found, func(cause Finding) bool {
			return causes(cause, f) || j.isOutsideEffect(f, cause)
		})
	}
	if state == Worse {
		found = append(found, j.unprovenEffects(found, candidates)...)
	}
	slices.SortStableFunc(found, func(a, b Finding) int {
		return cmp.Or(compareBools(a.IsPassedOn, b.IsPassedOn), compareBools(a.Limit > 0, b.Limit > 0),
			cmp.Compare(len(reaches[a.Service]), len(reaches[b.Service])), cmp.Compare(b.evidenceStrength, a.evidenceStrength))
	})
	for i := range found {
		found[i].State = state
	}
	return found
}

// isOutsideEffect reports whether only the cause is in the channel. A service outside it has no new code, so its
// fault comes from the channel even if its calls are unknown.
func (j *healthAnalysis) isOutsideEffect(effect, cause Finding) bool {
	return !j.Channel.Has(effect.Service) && j.Channel.Has(cause.Service)
}

// unprovenEffects returns the candidates that show a found fault in a caller, with too little evidence of their own.
// The cause may reach the threshold first, and an abort does not wait for its callers.
func (j *healthAnalysis) unprovenEffects(found, candidates []Finding) (effects []Finding) {
	for _, f := range candidates {
		f.IsPassedOn = slices.ContainsFunc(found, func(cause Finding) bool {
			return j.calls(f.Service, cause.Service) && f.subject() == cause.subject() && (f.Limit > 0) == (cause.Limit > 0)
		})
		if f.IsPassedOn && !slices.ContainsFunc(found, func(o Finding) bool { return o.Service == f.Service }) {
			effects = append(effects, f)
		}
	}
	return effects
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

const (
	// suspicionSlots is how long a suspicion lasts after its last bad interval.
	suspicionSlots = slotsPerMinute * 5 / 4
	// plainRate is the additional part of bad requests from which on a fault is plain.
	plainRate = 0.1
)

// historyFindings returns what the sequential tests of a service have noticed: one finding for each name.
func (j *healthAnalysis) historyFindings(s *serviceAnalysis) (found []Finding) {
	var noticed [][]*comparison // for each finding
	for i := range s.comparisons {
		c := &s.comparisons[i]
		if !c.evidence.isWorse && c.evidence.peakStrength < noticeableEvidenceThreshold {
			continue
		}
		f := j.classify(s, c)
		at := slices.IndexFunc(found, func(o Finding) bool { return o.Name == f.Name && o.isNote == f.isNote })
		if at < 0 {
			found, noticed = append(found, f), append(noticed, []*comparison{c})
			continue
		}
		other := found[at]
		if severity(other.State) >= severity(f.State) {
			f, other = other, f
		}
		f.evidenceStrength, f.retestPercent = max(f.evidenceStrength, other.evidenceStrength), cmp.Or(f.retestPercent, other.retestPercent)
		found[at], noticed[at] = f, append(noticed[at], c)
	}
	for i := range found {
		found[i] = s.addFigures(found[i], j.New, noticed[i])
	}
	return found
}

// isSuspect reports whether the new code looks worse at present. Bursts of failures stop looking so after half
// a minute, if the old code has had about as many at other times.
func (c *comparison) isSuspect(now outcome.Slot) bool {
	if c.evidence.peakStrength < suspiciousEvidenceThreshold || c.samples[c.evidence.lastBadIndex].endSlot+suspicionSlots < now {
		return false
	}
	const clearlyMore = 3
	is, _ := c.countsAfterSlot(0)
	if was, _ := c.oldCodeBaseline(0); c.isLatency() || c.evidence.isWorse || is.badRate() > clearlyMore*c.test.toleratedRatio*was.badRate() {
		return true
	}
	recent := slices.DeleteFunc(slices.Clone(c.samples), func(s sample) bool { return s.endSlot+slotsPerMinute/2 < now })
	return c.test.evaluate(recent).peakStrength >= suspiciousEvidenceThreshold
}

// classify returns the finding of a comparison, without its figures.
func (j *healthAnalysis) classify(s *serviceAnalysis, c *comparison) Finding {
	lastBad, isMild := c.samples[c.evidence.lastBadIndex], c.isLatency() && !c.isExtreme
	f := Finding{Name: s.name + " failures", evidenceStrength: c.evidence.peakStrength}
	if c.isLatency() {
		f.Name = s.name + " slowness"
	}
	switch {
	case c.isProven:
		f.State, f.IsAgainstPast = Worse, lastBad.baselineRate > 0 && !c.followsShare()
	case !c.isSuspect(outcome.SlotOf(j.counts.reportedUntil)):
		return f
	default:
		f.State, f.IsAgainstPast = Undecided, lastBad.baselineRate > 0
	}
	if f.IsAgainstPast && !c.isProven {
		is, was := c.countsAfterSlot(c.samples[c.evidence.peakStartIndex].startSlot)
		switch f.isNote = isMild; {
		case !isMild && c.evidence.isWorse && (!j.hasPlan || !c.followsShare()):
			f.State = Different
		case !c.followsShare():
		case isMild && c.evidence.isWorse:
			f.retestPercent = retest.ForSlowness
		case c.evidence.isWorse, !c.isLatency() && is.badRate() >= was.badRate()+plainRate:
			f.retestPercent = retest.ForFailures
		}
	}
	if f.applyExplanation(j.explain(s, c), isMild); c.evidence.isWorse && (f.Hosts != "" || f.Users > 0) {
		f.State = Different // a retest would add nothing
	}
	return f
}

// applyExplanation takes the blame from the code if something else may explain a finding. Hosts that are
// only somewhat slower stop nothing.
func (f *Finding) applyExplanation(e explanation, isMild bool) {
	if e.isDoubt && f.State == Worse {
		f.State = Different
	}
	if e.bad == 0 {
		return
	}
	if !e.isCertain {
		f.State = Undecided
		return
	}
	if f.Name = e.service + " hosts"; e.users > 0 {
		f.Name = "few users"
	}
	if f.State == Worse {
		f.State = Different
	}
	f.Hosts, f.Users, f.isNote, f.retestPercent = e.hosts, e.users, isMild, 0
}

// addFigures returns a finding with the figures of the comparison that describes it best.
func (s *serviceAnalysis) addFigures(f Finding, newCode sdk.Color, noticed []*comparison) Finding {
	// Of those with evidence close to the strongest, the service's own counts say most.
	noticed = slices.DeleteFunc(noticed, func(c *comparison) bool { return c.evidence.peakStrength < f.evidenceStrength/2 })
	isIndirect := func(c *comparison) bool { return c.kind == outcome.Attempt || c.kind == outcome.Log }
	best := slices.MinFunc(noticed, func(a, b *comparison) int {
		return cmp.Or(compareBools(isIndirect(a), isIndirect(b)), cmp.Compare(b.evidence.peakStrength, a.evidence.peakStrength))
	})
	best = s.mostSpecificComparison(best)
	is, was := best.countsAfterSlot(best.samples[best.evidence.peakStartIndex].startSlot)
	f.Service, f.Operation, f.Of, f.New, f.Limit = s.name, best.name, unitNameByKind[best.kind], newCode, best.newSlowThreshold
	f.Bad, f.All = f.Bad.With(newCode, is.bad).With(newCode.Other(), was.bad), f.All.With(newCode, is.total).With(newCode.Other(), was.total)
	return f
}

// mostSpecificComparison returns the comparison of the one method that is worse, if only one is. If several are, it
// returns that of all methods.
func (s *serviceAnalysis) mostSpecificComparison(best *comparison) *comparison {
	var whole, one *comparison
	several := false
	for i := range s.comparisons {
		c := &s.comparisons[i]
		if c.kind != best.kind || (c.newSlowThreshold > 0) != (best.newSlowThreshold > 0) || c.evidence.peakStrength < max(noticeableEvidenceThreshold, best.evidence.peakStrength/3) {
			continue
		}
		strongest := &one
		if c.coversAllOperations {
			strongest = &whole
		} else if one != nil && one.name != c.name {
			several = true
		}
		if *strongest == nil || c.evidence.peakStrength > (*strongest).evidence.peakStrength {
			*strongest = c
		}
	}
	if several {
		return cmp.Or(whole, best)
	}
	return cmp.Or(one, best)
}

// fewProcessesDivisor says which part of a service's processes one failed machine may take with it.
const fewProcessesDivisor = 20

// crashFindings returns the services whose new code has crashed more often than the tolerance allows,
// or has no process left.
func (j *healthAnalysis) crashFindings() (found []Finding) {
	for _, service := range j.Channel.Services {
		c, running := j.Crashes[service], j.counts.processCounts[service]
		is, was := c.Count.Of(j.New), c.Count.Of(j.New.Other())
		if is == 0 {
			continue
		}
		f := Finding{
			Service: service, Of: unitProcesses, New: j.New, Bad: sdk.PerColor[int64]{Blue: int64(c.Count.Blue), Green: int64(c.Count.Green)},
			All: sdk.PerColor[int64]{Blue: int64(running.Blue), Green: int64(running.Green)},
		}
		if is > *j.Settings.ToleranceOf(service).Crashes+2*was || c.IsDown.Of(j.New) && was == 0 {
			f.State, f.Name, f.evidenceStrength = Worse, service+" crashes", math.MaxFloat64
			if !c.IsDown.Of(j.New) && is*fewProcessesDivisor <= running.Of(j.New) {
				f.State = Different
			}
			found = append(found, f)
		}
	}
	return found
}
