package monitor

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Stored is a [State] in the form of the document. It has no field for the mode,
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
	HarmText    message.Coded       `yaml:"harmText,omitempty"`
	Episode     storedEpisode       `yaml:"episode,flow,omitempty"`
	Silence     baseline.Silence    `yaml:"silence,flow,omitempty"`
	Completion  storedCompletion    `yaml:"completion,flow,omitempty"`
	NotifiedIn  response.Phase      `yaml:"notifiedIn,omitempty"`
	Incidents   []response.Incident `yaml:"incidents,omitempty"`
	Approach    response.Approach   `yaml:"approach,flow,omitempty"`
	Hold        storedMode          `yaml:"hold,flow,omitempty"`
	StopReason  message.Message     `yaml:"stop,omitempty"`
	StopText    message.Coded       `yaml:"stopText,omitempty"`
	Cover       time.Time           `yaml:"cover,omitempty"`
	Attempts    response.Attempts   `yaml:"attempts,flow,omitempty"`
	Asked       []string            `yaml:"asked,flow,omitempty"`
	Accepted    []string            `yaml:"accepted,flow,omitempty"`
	Relations   reporting.Relations `yaml:"relations,flow,omitempty"`
	ToldOf      []string            `yaml:"toldOf,flow,omitempty"`
	SharedHarm  response.SharedHarm `yaml:"sharedHarm,flow,omitempty"`
	Culprit     storedCulprit       `yaml:"culprit,flow,omitempty"`
	Surge       baseline.Surge      `yaml:"surge,flow,omitempty"`
	SurgeOwner  response.Culprit    `yaml:"surgeOwner,flow,omitempty"`
}

type storedJobs struct {
	Names  []string `yaml:"names,omitempty"`
	IsTold bool     `yaml:"told,omitempty"`
}

type storedEpisode struct {
	measure.Episode `yaml:",inline"`

	IsTold bool `yaml:"told,omitempty"`
}

type storedCulprit struct {
	response.Culprit `yaml:",inline"`

	IsTold bool `yaml:"told,omitempty"`
}

type storedCompletion struct {
	measure.Totals      `yaml:",inline"`
	response.Completion `yaml:",inline"`
}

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
		SharedHarm:  s.SharedHarm,
		Culprit:     storedCulprit{s.Culprit, !s.Culprit.At.IsZero() && s.Told.Culprit.Equal(s.Culprit.At)},
		Surge:       s.Surge,
		SurgeOwner:  s.SurgeOwner,
	}
}

// State returns the state of a release that begins with a colour.
func (s Stored) State(first sdk.Color) State {
	memory := measure.Memory{
		Baseline:    s.Baseline,
		BaselineEnd: s.BaselineEnd,
		Excused:     s.Excused,
		Tally:       s.Tally,
		Surge:       s.Surge,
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
		SharedHarm: s.SharedHarm,
		Culprit:    s.Culprit.Culprit,
	}
	if s.Culprit.IsTold {
		decided.Told.Culprit = s.Culprit.At
	}
	if !s.StopReason.IsZero() {
		decided.Current = response.InStop{Reason: cmp.Or(s.StopText.Message, s.StopReason)}
	}
	if s.Episode.IsTold {
		decided.Told.Episode = s.Episode.Since
	}
	return State{memory, decided, s.SurgeOwner}
}
