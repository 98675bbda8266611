package gate

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// promptDelay is the time after a slot in which most of its prompt reports arrive.
const promptDelay = 2 * time.Second

// firstUnprovenSlot returns the slot from which on failures prove nothing yet. While all processes report the
// new code's requests within seconds, proof does not wait for the other reports: the witnesses stand for the old
// code, and a sample serves the test as well as all requests do.
func (j *healthAnalysis) firstUnprovenSlot() outcome.Slot {
	ch := j.Channel
	if ch.Reporting == nil || ch.Reporting.Sample > 0 || !ch.MayBrake(j.New) || j.counts.hasEarlierSDK {
		return j.counts.firstIncompleteSlot
	}
	return max(j.counts.firstIncompleteSlot, outcome.SlotOf(j.Now.Add(-promptDelay)))
}

// allowForSamples adjusts a comparison to processes that report at different speeds and in different detail.
func (j *healthAnalysis) allowForSamples(c *comparison) {
	switch {
	case c.maxOldToNewRequestRatio == 0 && !c.isLatency():
		c.test.firstIncompleteSlot = j.firstUnprovenSlot()
	case j.counts.hasBriefReports: // the test needs the load of each colour, which an incomplete period does not show
		for n := len(c.periods); n > 0 && c.periods[n-1].endSlot > j.counts.firstIncompleteSlot; n-- {
			c.periods = c.periods[:n-1]
		}
	}
	c.oldPerNewProcess = j.oldPerNewReporter(c.seriesKey, c.oldPerNewProcess)
}

// oldPerNewReporter returns the ratio of the processes that count under a key. Only witnesses name calls.
func (j *healthAnalysis) oldPerNewReporter(k seriesKey, ofAll float64) float64 {
	if !j.counts.hasBriefReports || k.name == "" || k.kind != outcome.Call && k.kind != outcome.Entry {
		return ofAll
	}
	n := j.counts.witnessCounts[k.service]
	return float64(max(1, n.Of(j.New.Other()))) / float64(max(1, n.Of(j.New)))
}

// failsPlainly returns [Health.FailsPlainly].
func (j *healthAnalysis) failsPlainly(h *Health) bool {
	if h.State != Undecided || len(h.Findings) == 0 || h.Findings[0].Hosts != "" || h.Findings[0].Users > 0 {
		return false
	}
	for _, s := range j.services {
		for i := range s.comparisons {
			c := &s.comparisons[i]
			if c.isLatency() || !c.coversAllOperations || !c.followsShare() || !c.isSuspect(outcome.SlotOf(j.Now)) {
				continue
			}
			const minFailures = 10
			if is, was := c.countsAfterSlot(c.samples[c.evidence.peakStartIndex].startSlot); is.bad >= minFailures && is.badRate() >= c.toleratedRate(was)+plainRate {
				return true
			}
		}
	}
	return false
}

// brakeFindings returns a suspicion for each service with processes that send the new code only probes.
func (j *healthAnalysis) brakeFindings() (found []Finding) {
	counts := map[string]requestCounts{}
	for i := range j.Reports {
		r, n := &j.Reports[i], requestCounts{total: 1}
		if of, _ := r.Of(j.Channel.Name); of.IsBraking && j.Channel.MayBrake(j.New) {
			n.bad = 1
		}
		counts[r.Identity.Service] = counts[r.Identity.Service].plus(n)
	}
	for _, service := range slices.Sorted(maps.Keys(counts)) {
		if n := counts[service]; n.bad > 0 {
			f := Finding{Service: service, Of: unitProcesses, New: j.New, Measure: measureBrake, State: Undecided, Name: service + " " + measureBrake}
			f.Bad, f.All = f.Bad.With(j.New, n.bad), f.All.With(j.New, n.total)
			found = append(found, f)
		}
	}
	return found
}

// addBrakeFindings shows the brakes in a verdict. If nothing else looks worse, they hold the step: the new code
// does not get its share.
func (j *healthAnalysis) addBrakeFindings(h *Health) {
	hasFindings := len(h.Findings) > 0
	for _, f := range j.brakeFindings() {
		if hasFindings || slices.Contains(j.Accepted, f.Name) {
			h.Notes = append(h.Notes, f)
		} else {
			h.Findings = append(h.Findings, f)
		}
	}
}
