// Package measure turns the reports of a release into findings. [Measure] is one pure step, and decides nothing. It
// selects the colours and the times that package baseline compares, and remembers what one read cannot show.
//
// A new kind of harm needs no change here: it is one more detector in [baseline.Counts.Compare]. Only a finding that
// needs its own reaction gets a new [finding.Kind].
package measure

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Measure returns the next memory, and the input for the decision. decided is the state after the last decision.
func Measure(memory Memory, decided response.State, o Observation, now time.Time) (Memory, response.Input) {
	m := &meter{Observation: &o, now: now, decided: decided, memory: memory}
	if !o.IsUnreadable {
		m.readCompleteCounts()
	}
	m.compareColors()
	m.addIfFound(finding.Excess, m.memory.Totals.Watched.Without(m.bystanders(), o.Counts).Excess(m.memory.reference(), o.Plan.Health()))
	found := slices.Concat(m.found, m.memory.Episode.findings(now), o.verdictFindings())
	return m.memory, response.Input{Situation: o.Situation, Now: now, Findings: found, Coverage: o.Coverage, Load: m.load()}
}

// readCompleteCounts does all that needs the reports of all processes. Nothing else changes the memory.
func (m *meter) readCompleteCounts() {
	before := m.memory.Tally
	m.memory.Tally = before.Add(m.Counts)
	m.memory.Surge = m.memory.Surge.Follow(before, m.memory.Tally, m.memory.Baseline, m.now)
	for _, j := range m.Counts.SkippedJobs() {
		m.memory.Skipped = m.memory.Skipped.With(j.Name)
	}
	m.memory.Traffic = math.Round(100*m.traffic()) / 100
	if m.Phase == response.Unwatched {
		return
	}
	m.findLostRuns()
	if m.IsBeforeDrain(m.decided) {
		sample := m.Counts.Sample(m.decided.RestoredAt, sdk.Blue, sdk.Green)
		m.memory.Baseline = sample.Recount(m.Counts, m.decided.RestoredAt, m.now.Add(outcome.SlotLength))
		m.memory.BaselineEnd = m.now
		m.memory.Harm = message.Message{}
		m.memory.Episode = Episode{}
		return
	}
	if m.Phase == response.FirstDeployment {
		m.memory.RampTraffic = m.memory.Traffic
	}
	if m.Phase == response.FirstDrain {
		m.memory.Baseline = m.memory.Baseline.Recount(m.Counts, m.decided.RestoredAt, m.memory.BaselineEnd)
	} else {
		m.memory.Baseline = m.memory.Baseline.AfterLoadTest()
	}
	m.fillBaseline()
	m.growth = m.Counts.Growth(m.memory.Baseline)
	m.compareWithBaseline()
}

func (m *meter) findLostRuns() {
	if loss := m.Counts.LostRuns(); !loss.IsZero() {
		m.add(finding.LostRuns, finding.Finding{Symptom: finding.Undone, Evidence: stats.Certain, Text: loss})
	}
}

func (m *meter) pace() response.Pace { return response.Pace{Plan: m.Plan, Traffic: m.memory.Traffic} }

// traffic returns the requests a second of the busiest service. It does not fall below response.MinTraffic again: a lull,
// missing reports or the harm itself must not cancel the added holds.
func (m *meter) traffic() float64 {
	present := cmp.Or(m.Counts.Traffic(), m.memory.Traffic, m.Counts.ReportedTraffic())
	if m.pace().AddsHolds() {
		return max(present, response.MinTraffic)
	}
	return present
}

// fillBaseline uses later requests of the old code for subjects that had too few, or no reports, before the drain.
func (m *meter) fillBaseline() {
	if m.Phase >= response.FullLoad || !m.pace().AddsHolds() {
		return
	}
	old := []sdk.Color{m.Plan.First.Other()}
	if m.Phase == response.FirstDrain {
		old = append(old, m.Plan.First)
	}
	later := m.Counts.Sample(m.decided.RestoredAt, old...)
	m.memory.Baseline = m.memory.Baseline.Fill(later).WithoutOutage(later)
}

// compareColors compares each colour with the other one in the same seconds, and says how its users fare.
func (m *meter) compareColors() {
	const servedLookBack, worseLookBack = 10 * time.Second, time.Minute
	all := m.withoutBystanders(m.memory.Baseline)
	users := m.memory.Baseline.Users()
	failuresOfUsers := baseline.Sample{{Subject: users.Subject}}
	settings := m.Plan.Health()
	for _, color := range sdk.Colors {
		m.addIfFound(finding.WorseAtShare, m.Counts.Contrast(color, m.PublishedAt, m.PublishedAt, all, settings))
		m.addIfFound(finding.WorseLately, m.Counts.Contrast(color, m.now.Add(-worseLookBack), m.PublishedAt, all, settings))
		m.addIfFound(finding.FailsMore, m.Counts.Contrast(color, m.PublishedAt, m.PublishedAt, failuresOfUsers, nil))
		m.add(finding.ServedAtShare, m.Counts.Served(users, m.PublishedAt, settings, color))
		if m.Counts.IsWaitGrowing(color) {
			m.add(finding.GrowingWait, finding.Finding{Color: color})
		}
	}
	m.add(finding.ServedLately, m.Counts.Served(users, m.now.Add(-servedLookBack), settings, sdk.Neutral))
}

// addIfFound adds the result of a comparison if it has any evidence.
func (m *meter) addIfFound(kind finding.Kind, f finding.Finding) {
	if f.Evidence > 0 {
		m.add(kind, f)
	}
}

func (m *meter) load() finding.Load {
	second := m.Plan.First.Other()
	load := m.memory.Load()
	load.Growth = m.growth.Recent
	load.SustainedGrowth = m.growth.Sustained
	load.SecondPart = m.Counts.CarriedPart(second, ramp.PartOf(m.Share, second), m.PublishedAt)
	load.HasBackgroundWork = m.Counts.HasBackgroundWork()
	return load
}
