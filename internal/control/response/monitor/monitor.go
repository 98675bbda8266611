// Package monitor joins the two halves of the response: package measure finds, and package response decides.
// [Respond] is a pure function of the stored [State], an observation and the time, so a runner that takes over continues
// where the last one stopped. Only stored.go knows the form in which a release stores the state.
package monitor

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
)

// State is the memory of both halves. A release stores it with each change. The tests fail for a field that
// [State.Stored] or [State.WithMeasurementsOf] does not know.
type State struct {
	measure.Memory
	response.State

	// SurgeOwner is the release of another channel that may have caused [measure.Memory.Surge]; zero if none is known.
	SurgeOwner response.Culprit
}

// Begin returns the state of a new release.
func Begin(p *plan.Plan) State {
	return State{MayWitness: p.Verify.AllowsWitness()}
}

// Respond returns the next state and what the runner must do. The runner must store the state before it publishes
// a share of it. All other changes are measurements, which may wait for the next change of the release.
func Respond(s State, o measure.Observation, now time.Time) (State, response.Action) {
	if o.Phase == response.SecondColor && o.Share.Blue == o.Share.Green {
		o.Phase = response.LastWatch
	}
	if s.WithholdsShare() { // the step may be the one that would end the ramp
		o.Phase = min(o.Phase, response.Ramp)
	}
	memory, input := measure.Measure(s.Memory, s.State, o, now)
	decided, a := response.Decide(s.State, input)
	if a.Event.Kind == response.Extended {
		memory.Totals.RestartLastWatch()
	}
	s.Memory, s.State = memory, decided
	s.chargeSurge(input, a)
	return s, a
}

// Pace returns the pace at the last known traffic.
func (s State) Pace(p *plan.Plan) response.Pace { return response.Pace{Plan: p, Traffic: s.Traffic} }

// RampPace returns the pace that decides which steps the ramp skips. It does not change during the ramp.
func (s State) RampPace(p *plan.Plan) response.Pace {
	return response.Pace{Plan: p, Traffic: s.RampTraffic}
}

// WithMeasurementsOf returns a stored state with what a runner has measured since. The input of an operator stores
// no measurements, and one of an earlier version drops the fields that it does not know.
func (s State) WithMeasurementsOf(known State) State {
	s.Carried = cmp.Or(s.Carried, known.Carried)
	s.Traffic = cmp.Or(s.Traffic, known.Traffic)
	if len(known.Told.Incidents) > len(s.Told.Incidents) {
		s.Told.Incidents = known.Told.Incidents
	}
	if known.Silence.SeenAt.After(s.Silence.SeenAt) {
		s.Silence = known.Silence
	}
	if known.Totals.Watched.Until > s.Totals.Watched.Until {
		s.Completion = known.Completion
		s.Totals = known.Totals
	}
	if known.Episode.SeenAt.After(s.Episode.SeenAt) || known.Episode.CheckedAt.After(s.Episode.CheckedAt) {
		s.Episode = known.Episode
		s.Told.Episode = known.Told.Episode
	}
	if known.SharedHarm.CheckedAt.After(s.SharedHarm.CheckedAt) {
		s.SharedHarm = known.SharedHarm
	}
	if known.Told.Culprit.After(s.Told.Culprit) || known.Culprit.At.After(s.Culprit.At) {
		s.Culprit = known.Culprit
		s.Told.Culprit = known.Told.Culprit
	}
	if known.Tally.Until >= s.Tally.Until {
		s.Surge = known.Surge
		s.SurgeOwner = known.SurgeOwner
	}
	if known.Overload.Until.After(s.Overload.Until) {
		s.Overload = known.Overload
	}
	if r := known.Relations; len(r.Neighbors)+len(r.Bystanders) > 0 && len(r.Neighbors) >= len(s.Relations.Neighbors) { // that list only grows
		s.Relations = known.Relations
	}
	if len(known.Told.Bystanders) > len(s.Told.Bystanders) {
		s.Told.Bystanders = known.Told.Bystanders
	}
	s.Skipped = s.Skipped.With(known.Skipped...)
	s.Told.LostRuns = s.Told.LostRuns || known.Told.LostRuns
	s.Baseline = s.Baseline.Fill(known.Baseline)
	s.Tally = s.Tally.Newer(known.Tally)
	return s
}

// EndAbort forgets all that concerns the deployed code.
func (s *State) EndAbort() {
	told := response.Told{LostRuns: s.Told.LostRuns, Incidents: s.Told.Incidents}
	s.State = response.State{MayWitness: s.MayWitness, Carried: s.Carried, Told: told}
	s.Memory = measure.Memory{Baseline: s.Baseline, Tally: s.Tally, Skipped: s.Skipped, Traffic: s.Traffic, RampTraffic: s.RampTraffic}
}

// OpenWitness gives the old code its first requests. The harm has its whole time again before a question.
func (s *State) OpenWitness(p *plan.Plan, now time.Time) {
	s.Current = response.FirstWitness(s.Pace(p))
	if s.isEpisodeTold() {
		s.Told.Episode = now
	}
	if s.Episode.Exists() {
		s.Episode.Since = now
	}
}

func (s State) isEpisodeTold() bool {
	return s.Episode.Exists() && s.Told.Episode.Equal(s.Episode.Since)
}

// DropSamples removes the largest parts of the state, for a record that has no room for them.
func (s *State) DropSamples() {
	s.Baseline = nil
	s.Excused = nil
	s.Totals = measure.Totals{}
	s.Completion = response.Completion{}
}
