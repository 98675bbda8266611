package plan

import "time"

// splitHold is the minimum hold time of a step in which the split can be measured. Processes
// measure for 5 s and report within 5 s more.
const splitHold = 15 * time.Second

// Split limits the difference between the measured and the published share of a step. A plan
// without such a gate has one with the defaults, named [SplitName], in steps that are held for
// [splitHold] or longer.
type Split struct {
	// Off disables the gate.
	Off bool `yaml:"off,omitempty" json:"off,omitempty"`
	// Tolerance is the largest allowed difference in percentage points, in addition to random
	// variation; 0: [DefaultTolerance].
	Tolerance Percent `yaml:"tolerance,omitempty" json:"tolerance,omitempty"`
	// MinSamples is the required number of requests; 0: [DefaultSplitSamples]. Fewer count as
	// missing data.
	MinSamples int `yaml:"minSamples,omitempty" json:"minSamples,omitempty"`
	// Arrivals measures all requests that arrive at the processes of each service, including those
	// from callers without the SDK, messages and timers. By default, the gate measures at the
	// processes where requests enter, and counts the colours that were drawn by the share.
	Arrivals bool `yaml:"arrivals,omitempty" json:"arrivals,omitempty"`
}

func (s *Split) validate(v *validationErrors, field string) {
	v.require(s.Tolerance >= 0 && s.Tolerance < 100*unitsPerPercent, field+".tolerance", textBadTolerance, s.Tolerance)
	v.require(s.MinSamples >= 0, field+".minSamples", textNegativeCount, s.MinSamples)
}

func (*Split) sideEffects(string) []Effect { return nil }
func (*Split) defaultPhases() []Phase      { return phasesWithGates }
func (s *Split) isOff() bool               { return s.Off }

func (*Split) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return gateSchedule{checkBeforeStep: g.Before && isFirst, checkDuringHold: s.Kind == Share && (s.Hold >= splitHold || !g.isDefault)}
}
