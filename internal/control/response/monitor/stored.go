package monitor

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Stored is a [State] in the form that the runners of all versions read and write. It has no field for the mode,
// which follows from Hold and StopReason.
type Stored struct {
	MayWitness  bool                `yaml:"mayWitness,omitempty"`
	Baseline    baseline.Sample     `yaml:"baseline,flow,omitempty"`
	BaselineEnd time.Time           `yaml:"baselineEnd,omitempty"`
	Excused     baseline.Sample     `yaml:"excused,flow,omitempty"`
	Tally       baseline.Tally      `yaml:"tally,flow,omitempty"`
	Skipped     storedJobs          `yaml:"skipped,flow,omitempty"`
	Traffic     float64             `yaml:"traffic,omitempty"`
	RampTraffic float64             `yaml:"rampTraffic,omitempty"`
	Carried     float64             `yaml:"carried,omitempty"`
	Overload    response.Span       `yaml:"overload,flow,omitempty"`
	RestoredAt  time.Time           `yaml:"restoredAt,omitempty"`
	Harm        message.Message     `yaml:"harm,omitempty"`
	HarmText    message.Coded       `yaml:"harmText,omitempty"` // version 0.8.0 drops it
	Episode     storedEpisode       `yaml:"episode,flow,omitempty"`
	Silence     baseline.Silence    `yaml:"silence,flow,omitempty"`
	Completion  storedCompletion    `yaml:"completion,flow,omitempty"`
	NotifiedIn  response.Phase      `yaml:"notifiedIn,omitempty"`
	Incidents   []response.Incident `yaml:"incidents,omitempty"`
	Approach    response.Approach   `yaml:"approach,flow,omitempty"`
	Hold        storedMode          `yaml:"hold,flow,omitempty"`
	StopReason  message.Message     `yaml:"stop,omitempty"`
	StopText    message.Coded       `yaml:"stopText,omitempty"` // version 0.9.0 drops it
	Cover       time.Time           `yaml:"cover,omitempty"`
	Attempts    response.Attempts   `yaml:"attempts,flow,omitempty"`
	Asked       []string            `yaml:"asked,flow,omitempty"`
	Accepted    []string            `yaml:"accepted,flow,omitempty"`
	Relations   reporting.Relations `yaml:"relations,flow,omitempty"`
	ToldOf      []string            `yaml:"toldOf,flow,omitempty"`
}

type storedJobs struct {
	Names  []string `yaml:"names,omitempty"`
	IsTold bool     `yaml:"told,omitempty"`
}

type storedEpisode struct {
	measure.Episode `yaml:",inline"`

	IsTold bool `yaml:"told,omitempty"`
}

type storedCompletion struct {
	measure.Totals      `yaml:",inline"`
	response.Completion `yaml:",inline"`
}

// storedMode has the fields of all modes.
type storedMode struct {
	Purpose          string          `yaml:"purpose,omitempty"`
	Share            response.Share  `yaml:"share,omitempty"`
	Before           response.Share  `yaml:"before,omitempty"`
	Reason           message.Message `yaml:"reason,omitempty"`
	Text             message.Coded   `yaml:"text,omitempty"` // Reason with its code; version 0.5.0 drops it
	Trial            storedOrigin    `yaml:"trial,omitempty"`
	Spared           sdk.Color       `yaml:"spared,omitempty"` // version 0.5.0 drops it
	Suspect          response.Cause  `yaml:"suspect,omitempty"`
	IsWitness        bool            `yaml:"witness,omitempty"`
	HasHarmOutlasted bool            `yaml:"outlasted,omitempty"`
}

type storedOrigin struct {
	From     response.Share `yaml:"from"`
	Unserved stats.Counts   `yaml:"unserved"`
}

// The values of [storedMode.Purpose]. Version 0.5.0 knows no others, and its runner must be able to continue each mode.
const (
	purposeApproach = "approach"
	purposeFallback = "fallback"
	purposeRetest   = "retest"   // an experiment; by its suspect also a witness or a spared colour
	purposeRestore  = "restore"  // an experiment in the first drain
	purposeResume   = "resume"   // with IsWitness: a dismissal
	purposeWithdraw = "withdraw" // a spared colour; only earlier versions write it
)

// Stored returns the stored form of the state.
func (s State) Stored() Stored {
	stop, _ := s.Current.(response.InStop)
	return Stored{
		MayWitness:  s.MayWitness,
		Baseline:    s.Baseline,
		BaselineEnd: s.BaselineEnd,
		Excused:     s.Excused,
		Tally:       s.Tally,
		Skipped:     storedJobs{s.Skipped, s.Told.LostRuns},
		Traffic:     s.Traffic,
		RampTraffic: s.RampTraffic,
		Carried:     s.Carried,
		Overload:    s.Overload,
		RestoredAt:  s.RestoredAt,
		Harm:        s.Harm,
		HarmText:    s.Harm.CodesOnly(),
		Episode:     storedEpisode{s.Episode, s.isEpisodeTold()},
		Silence:     s.Silence,
		Completion:  storedCompletion{s.Totals, s.Completion},
		NotifiedIn:  s.Told.Phase,
		Incidents:   s.Told.Incidents,
		Relations:   s.Relations,
		ToldOf:      s.Told.Bystanders,
		Approach:    s.Approach,
		Hold:        encodeMode(s.Current),
		StopReason:  stop.Reason,
		StopText:    stop.Reason.CodesOnly(),
		Cover:       s.Cover,
		Attempts:    s.Attempts,
		Asked:       s.Asked,
		Accepted:    s.Accepted,
	}
}

// State returns the state of a release that begins with a colour.
func (s Stored) State(first sdk.Color) State {
	memory := measure.Memory{
		Baseline:    s.Baseline,
		BaselineEnd: s.BaselineEnd,
		Excused:     s.Excused,
		Tally:       s.Tally,
		Skipped:     s.Skipped.Names,
		Traffic:     s.Traffic,
		RampTraffic: s.RampTraffic,
		Harm:        cmp.Or(s.HarmText.Message, s.Harm),
		Episode:     s.Episode.Episode,
		Silence:     s.Silence,
		Totals:      s.Completion.Totals,
		Relations:   s.Relations,
	}
	decided := response.State{
		Current:    s.Hold.decode(first),
		Approach:   s.Approach,
		Attempts:   s.Attempts,
		Completion: s.Completion.Completion,
		Told:       response.Told{Phase: s.NotifiedIn, LostRuns: s.Skipped.IsTold, Incidents: s.Incidents, Bystanders: s.ToldOf},
		MayWitness: s.MayWitness,
		Carried:    s.Carried,
		Overload:   s.Overload,
		RestoredAt: s.RestoredAt,
		Cover:      s.Cover,
		Asked:      s.Asked,
		Accepted:   s.Accepted,
	}
	if !s.StopReason.IsZero() {
		decided.Current = response.InStop{Reason: cmp.Or(s.StopText.Message, s.StopReason)}
	}
	if s.Episode.IsTold {
		decided.Told.Episode = s.Episode.Since
	}
	return State{memory, decided}
}

func encodeMode(current response.ModeState) (s storedMode) {
	switch m := current.(type) {
	case response.InApproach:
		s = storedMode{Purpose: purposeApproach, Share: m.Share}
	case response.InFallback:
		s = encodeMove(purposeFallback, m.Move, response.Code)
	case response.InAvoidance:
		s = encodeMove(purposeFallback, m.Move, response.Bystander)
		s.Reason = m.Reason
	case response.InExperiment:
		s = encodeMove(purposeRetest, m.Move, m.Suspect)
		s.Reason = m.Reason
		s.IsWitness = m.HasWitness
		s.HasHarmOutlasted = m.HasHarmOutlasted
		if m.TakesDrainBack {
			s.Purpose = purposeRestore
		}
	case response.InResumption:
		s = storedMode{Purpose: purposeResume, Share: m.Share}
	case response.InWitness:
		s = encodeMove(purposeRetest, m.Move, response.OldCode)
		s.IsWitness = true
	case response.InDismissal:
		s = storedMode{Purpose: purposeResume, Share: m.Share, Reason: m.Reason, IsWitness: true}
	case response.InSparing:
		s = encodeMove(purposeRetest, m.Move, response.Processes)
		s.Reason = m.Reason
		s.Spared = m.Color
	}
	s.Text = s.Reason.Coded()
	return s
}

func encodeMove(purpose string, m response.Move, suspect response.Cause) storedMode {
	return storedMode{Purpose: purpose, Share: m.Share, Before: m.Before, Trial: storedOrigin{m.From, m.Unserved}, Suspect: suspect}
}

func (s storedMode) decode(first sdk.Color) response.ModeState {
	move := response.Move{Share: s.Share, Before: s.Before, From: s.Trial.From, Unserved: s.Trial.Unserved}
	reason := cmp.Or(s.Text.Message, s.Reason)
	switch {
	case s.Suspect == response.OldCode:
		return response.InWitness{Move: move}
	case s.Suspect == response.Processes, s.Purpose == purposeWithdraw:
		return response.InSparing{Move: move, Color: cmp.Or(s.Spared, s.smallerColor(first)), Reason: reason}
	case s.Purpose == purposeRetest, s.Purpose == purposeRestore:
		return response.InExperiment{
			Move: move, Suspect: s.Suspect, HasHarmOutlasted: s.HasHarmOutlasted, HasWitness: s.IsWitness,
			TakesDrainBack: s.Purpose == purposeRestore, Reason: reason,
		}
	case s.Purpose == purposeResume && s.IsWitness:
		return response.InDismissal{Share: s.Share, Reason: reason}
	case s.Purpose == purposeResume:
		return response.InResumption{Share: s.Share}
	case s.Purpose == purposeFallback && s.Suspect == response.Bystander:
		return response.InAvoidance{Move: move, Reason: reason}
	case s.Purpose == purposeFallback:
		return response.InFallback{Move: move}
	case s.Purpose == purposeApproach:
		return response.InApproach{Share: s.Share}
	}
	return nil
}

// smallerColor returns the colour with the smaller share, or the second colour if both have the same.
func (s storedMode) smallerColor(first sdk.Color) sdk.Color {
	if s.Share.Of(first) < s.Share.Of(first.Other()) {
		return first
	}
	return first.Other()
}
