package gate

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Trial is the input of [Judge].
type Trial struct {
	Channel *sdk.Channel
	// New is the colour with the new code. With [sdk.Neutral], Judge finds it in the reports.
	New sdk.Color
	// Settings are those of the plan; nil: the defaults.
	Settings *plan.Health
	Reports  []sdk.Report
	// Crashes counts the crashes of each service since the new code was opened. A [Monitor] sets it.
	Crashes map[string]Crashes
	Now     time.Time
	// Accepted lists the names of the findings that an operator has accepted. They still count if they
	// become [Worse].
	Accepted []string

	isFinal   bool      // the old code is about to go
	histories histories // of a [Monitor]; nil: only the reports count
}

// Judge compares the new code of an active channel with the old. It returns nil if the colours are
// not known to run different code. Every command, page and metric gets its verdict from this pure
// function.
func Judge(t Trial) *Health {
	if !t.Channel.IsActive() {
		return nil
	}
	c := readCounts(t.Channel, t.Reports, t.Now, t.histories)
	t.histories.forgetAbsent(t.Now)
	hasPlan := t.New != sdk.Neutral
	if t.New = cmp.Or(t.New, c.findNewCodeColor(t.Channel, t.Reports)); t.New == sdk.Neutral {
		return nil
	}
	j := &healthAnalysis{Trial: t, counts: c, hasPlan: hasPlan}
	j.totals = j.readTotals()
	subjects := c.seriesByService()
	for _, service := range slices.Sorted(maps.Keys(subjects)) {
		j.services = append(j.services, j.newServiceAnalysis(service, subjects[service]))
	}
	j.runSequentialTests()
	return j.buildVerdict()
}

// findNewCodeColor returns the colour that has new code while the other one has the old, or Neutral.
func (c *outcomeCounts) findNewCodeColor(ch *sdk.Channel, reports []sdk.Report) sdk.Color {
	last := sdk.Blue // opened last
	switch {
	case c.openingSlots.Blue == c.openingSlots.Green:
		if !versionsDiffer(ch, reports) {
			return sdk.Neutral
		}
		return ch.Gray()
	case c.openingSlots.Green > c.openingSlots.Blue:
		last = sdk.Green
	}
	if last == ch.Release.Stable {
		return sdk.Neutral
	}
	return last
}

// versionsDiffer reports whether a service of the channel runs several versions.
func versionsDiffer(ch *sdk.Channel, reports []sdk.Report) bool {
	versions := map[string]string{}
	for i := range reports {
		id := &reports[i].Identity
		if id.Color == sdk.Neutral || !ch.Has(id.Service) {
			continue
		}
		if version, isKnown := versions[id.Service]; isKnown && version != id.Version {
			return true
		}
		versions[id.Service] = id.Version
	}
	return false
}

// healthAnalysis is one run of [Judge].
type healthAnalysis struct {
	Trial
	hasPlan  bool // a runner can give the old code a share again
	counts   *outcomeCounts
	totals   map[string]*serviceTotals
	services []*serviceAnalysis // sorted by name
}

// serviceAnalysis contains the comparisons of one service.
type serviceAnalysis struct {
	name              string
	isInChannel       bool
	transitiveCallees map[string]bool // see [counts.transitiveCallees]
	tolerance         plan.Tolerance
	comparisons       []comparison
	oldPerNewProcess  float64 // see [comparison]
	warmSlot          outcome.Slot
}

// newServiceAnalysis returns the comparisons of a service. Both colours get the same mix of calls, so calls are
// compared as a whole and by method. Consumer groups and jobs move between the colours one by one,
// so they are compared by name only.
func (j *healthAnalysis) newServiceAnalysis(name string, subjects []seriesKey) *serviceAnalysis {
	s := &serviceAnalysis{name: name, isInChannel: j.Channel.Has(name), transitiveCallees: j.counts.transitiveCallees(name)}
	s.tolerance = j.serviceTolerance(s)
	processes := j.counts.processCounts[name]
	perProcess := float64(max(1, processes.Of(j.New.Other()))) / float64(max(1, processes.Of(j.New)))
	hasAllRequests := j.Channel.Share.Of(j.New.Other()) == 0
	// An entry that is not known to call the channel may fail for reasons of its own.
	usesBaseline := (j.Channel.Share.Blue == 0 || j.Channel.Share.Green == 0) && (s.isInChannel || len(s.transitiveCallees) > 0)
	failures := sequentialTest{toleratedRatio: s.tolerance.FailureRatio, toleratedMargin: s.tolerance.FailureMargin.Part(), firstIncompleteSlot: j.counts.firstIncompleteSlot}
	s.oldPerNewProcess, s.warmSlot = perProcess, j.counts.firstSlotOf(j.New, subjects)+warmUpSlots
	add := func(of seriesKey, isWhole bool, parts ...seriesKey) {
		c := comparison{seriesKey: of, coversAllOperations: isWhole, periods: j.counts.sumByPeriod(j.New, parts...), usesBaseline: usesBaseline, test: failures}
		c.parts, c.oldPerNewProcess, c.warmSlot = parts, perProcess, s.warmSlot
		c.returnsWithShare, c.hasAllRequests = j.returnsWithShare(of), hasAllRequests
		exposure := 0.0
		if of.kind == outcome.Entry && s.isInChannel { // health checks arrive here
			exposure = perProcess
		}
		s.comparisons = append(s.comparisons, c.withLatencyComparisons(s.tolerance, exposure)...)
	}
	ofKind := func(kinds ...outcome.Kind) []seriesKey {
		return slices.DeleteFunc(slices.Clone(subjects), func(of seriesKey) bool { return !slices.Contains(kinds, of.kind) })
	}
	for _, kind := range []outcome.Kind{outcome.Call, outcome.Entry, outcome.Attempt, outcome.Message, outcome.Job} {
		parts, isMixed := ofKind(kind), kind != outcome.Message && kind != outcome.Job
		if len(parts) > 1 && isMixed {
			add(seriesKey{name, kind, ""}, true, parts...)
		}
		for _, part := range parts {
			if part.name != "" || len(parts) == 1 {
				add(part, len(parts) == 1 || !isMixed, part)
			}
		}
	}
	if logs := ofKind(outcome.Log); len(logs) > 0 {
		withWork := ofKind(outcome.Log, outcome.Call, outcome.Entry, outcome.Message, outcome.Job)
		periods := errorLogPeriods(j.counts.sumByPeriod(j.New, withWork...), j.counts.sumByPeriod(j.New, logs...))
		s.comparisons = append(s.comparisons, comparison{seriesKey: logs[0], parts: withWork, periods: periods, maxOldToNewRequestRatio: perProcess, usesBaseline: usesBaseline, hasAllRequests: hasAllRequests, test: failures})
	}
	return s
}

// serviceTolerance returns the tolerance of a service. A caller passes on the failures and delays of the
// services that it calls, so it tolerates as much as the plan allows them.
func (j *healthAnalysis) serviceTolerance(s *serviceAnalysis) plan.Tolerance {
	t := j.Settings.ToleranceOf(s.name)
	if j.Settings == nil {
		return t
	}
	if _, hasOwn := j.Settings.Services[s.name]; hasOwn {
		return t
	}
	for callee := range s.transitiveCallees {
		other := j.Settings.ToleranceOf(callee)
		t.FailureRatio, t.FailureMargin = max(t.FailureRatio, other.FailureRatio), new(max(*t.FailureMargin, *other.FailureMargin))
		t.LatencyRatio, t.LatencyMargin = max(t.LatencyRatio, other.LatencyRatio), new(max(*t.LatencyMargin, *other.LatencyMargin))
	}
	return t
}

// runSequentialTests divides the allowed chance of a false abort among all comparisons and tests them.
func (j *healthAnalysis) runSequentialTests() {
	n := 0
	for _, s := range j.services {
		n += len(s.comparisons)
	}
	for _, s := range j.services {
		for i := range s.comparisons {
			s.comparisons[i].test.threshold = evidenceThreshold(j.Settings, n)
			j.allowForSamples(&s.comparisons[i])
			s.comparisons[i].runTest()
		}
	}
}

// evidenceThreshold returns the value of [sequentialTest.threshold] for each of a number of comparisons.
func evidenceThreshold(h *plan.Health, comparisons int) float64 {
	chance := plan.DefaultFalseAborts
	if h != nil {
		chance = cmp.Or(h.FalseAborts, chance)
	}
	return math.Log(float64(max(1, comparisons)) / chance.Part())
}
