package plan

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The defaults in this file have changed between versions. So a release stores them, see [WriteDefaults].

// defaultStartRate is the number of requests a second with which the default ramp begins.
const defaultStartRate = 1

// writtenFields tells a zero that a plan has written from a field that it has left out, which is nil here.
type writtenFields struct {
	Ramp     writtenRamp
	Messages struct{ Ramp, Migrate any }
	Jobs     struct{ Ramp any }
	Stages   []struct{ Ramp writtenRamp }
}

type writtenRamp struct {
	Steps     any
	Hold      any
	StartRate any `yaml:"startRate"`
}

// rampGaps says which fields of a ramp still need their defaults.
type rampGaps struct{ lacksSteps, lacksHold, lacksStartRate bool }

func (w writtenRamp) gaps() rampGaps {
	return rampGaps{w.Steps == nil, w.Hold == nil, w.StartRate == nil}
}

// fillOmitted gives the fields that the plan has left out their defaults. With stages, the ramp keeps its gaps
// until a stage is selected, because each stage may have its own gates and caps.
func (p *Plan) fillOmitted(w writtenFields) {
	p.Release = cmp.Or(p.Release, p.deriveName())
	p.First = cmp.Or(p.First, sdk.Blue)
	p.Jobs.Ramp = p.Jobs.Ramp || w.Jobs.Ramp == nil
	p.Messages.Ramp = p.Messages.Ramp || w.Messages.Ramp == nil
	if w.Messages.Migrate == nil {
		p.migrateByDefault()
	}
	p.Ramp.gaps = w.Ramp.gaps()
	for i, s := range p.Stages {
		if s.Ramp != nil {
			s.Ramp.gaps = w.Stages[i].Ramp.gaps()
		}
	}
	if len(p.Stages) == 0 {
		p.fillRamp()
	}
}

// fillRamp closes the gaps of the ramp. It sets no value that the rest of the plan would make invalid.
func (p *Plan) fillRamp() {
	r, isWatched := &p.Ramp, p.phaseHasHealthGate(Ramping)
	if r.gaps.lacksSteps {
		r.Steps = p.defaultSteps()
		waivesHolds := !r.gaps.lacksHold && r.Hold == 0 && r.MaxHold == 0 && !r.Manual // the shares of a start rate have holds
		if r.gaps.lacksStartRate && isWatched && !waivesHolds {
			r.StartRate = defaultStartRate
		}
	}
	if r.gaps.lacksHold && len(r.Steps) > 0 && isWatched && !r.Manual {
		r.Hold = fields.Auto
	}
	r.gaps = rampGaps{}
}

// defaultSteps returns the series "doubling". If the cap of the share is lower than its end, the cap is the last step.
func (p *Plan) defaultSteps() Percents {
	steps, most := Doubling(), p.Caps.Share
	if i := slices.IndexFunc(steps, func(s Percent) bool { return s >= most }); most > 0 && i >= 0 {
		return append(steps[:i], most)
	}
	return steps
}

// HasDoublingSteps reports whether the ramp has the series "doubling", up to the cap of the share.
func (p *Plan) HasDoublingSteps() bool { return slices.Equal(p.Ramp.Steps, p.defaultSteps()) }

// migrateByDefault sets the default of messages.migrate, which no written value expresses.
func (p *Plan) migrateByDefault() { p.Messages.Migrate, p.migratesByDefault = true, true }

// MigratesByDefault reports whether the plan has left out messages.migrate. Only the groups of changed services are
// migrated then, and only where that loses nothing.
func (p *Plan) MigratesByDefault() bool { return p.migratesByDefault }
