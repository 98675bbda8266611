package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Defaults of the gate with [Health].
const (
	DefaultHealthEvery   = 3 * time.Second
	DefaultFalseAborts   = Percent(1 * unitsPerPercent)
	DefaultFailureRatio  = 1.5
	DefaultFailureMargin = Percent(5)
	DefaultLatencyRatio  = 1.5
	DefaultLatencyMargin = 5 * time.Millisecond
	DefaultCrashes       = 1
)

// Health compares the new code with the old by the reports of the processes, and fails if the new
// code is worse. It is checked all the time while the new code has traffic. A plan without such a
// gate has one with the defaults, named [HealthName].
type Health struct {
	// Off disables the gate.
	Off bool `yaml:"off,omitempty" json:"off,omitempty"`
	// FalseAborts limits the chance that a release is aborted although its code is within the
	// tolerance; 0: [DefaultFalseAborts].
	FalseAborts Percent `yaml:"falseAborts,omitempty" json:"falseAborts,omitempty"`
	// Tolerance applies to all services.
	Tolerance Tolerance `yaml:"tolerance,omitempty" json:"tolerance,omitzero"`
	// Services replaces single fields of Tolerance for a service. A service without an entry
	// tolerates at least as much as the services that it calls.
	Services map[string]Tolerance `yaml:"services,omitempty" json:"services,omitempty"`
	// Expect lists intended differences by the names that the gate gives them, such as "order calls payment"
	// or "order 404". An operation may follow the service. "order left" and "order Canceled" declare that clients and
	// callers stop waiting more often. Declared differences stop nothing.
	Expect []string `yaml:"expect,omitempty" json:"expect,omitempty"`
	// Require lists operations, consumer groups and jobs, such as "order settle". If the new code has not
	// done one of them, an operator decides before the old code is drained.
	Require []string `yaml:"require,omitempty" json:"require,omitempty"`
}

// Tolerance says how much worse than the old code the new code may be. A field that is not set has
// its default.
type Tolerance struct {
	// The new code may fail FailureRatio times as often as the old, plus FailureMargin. The same
	// applies to logged errors.
	FailureRatio  float64  `yaml:"failureRatio,omitempty" json:"failureRatio,omitempty"`
	FailureMargin *Percent `yaml:"failureMargin,omitempty" json:"failureMargin,omitempty"`
	// The new code may take LatencyRatio times as long as the old, or LatencyMargin longer if that is
	// more.
	LatencyRatio  float64        `yaml:"latencyRatio,omitempty" json:"latencyRatio,omitempty"`
	LatencyMargin *time.Duration `yaml:"latencyMargin,omitempty" json:"latencyMargin,omitempty"`
	// Crashes is the number of crashes of a service's new code, in addition to twice those of its old
	// code.
	Crashes *int `yaml:"crashes,omitempty" json:"crashes,omitempty"`
}

// ToleranceOf returns the tolerance of a service, with all fields set. h may be nil.
func (h *Health) ToleranceOf(service string) Tolerance {
	t := Tolerance{DefaultFailureRatio, new(DefaultFailureMargin), DefaultLatencyRatio, new(DefaultLatencyMargin), new(DefaultCrashes)}
	if h == nil {
		return t
	}
	for _, own := range []Tolerance{h.Tolerance, h.Services[service]} {
		t = Tolerance{
			cmp.Or(own.FailureRatio, t.FailureRatio), cmp.Or(own.FailureMargin, t.FailureMargin),
			cmp.Or(own.LatencyRatio, t.LatencyRatio), cmp.Or(own.LatencyMargin, t.LatencyMargin), cmp.Or(own.Crashes, t.Crashes),
		}
	}
	return t
}

// ExpectsLeaving reports whether [Health.Expect] declares that the clients or the callers of a service stop waiting
// more often. Either kind of leaving covers both, in the named service and in its callers. callees has the services
// that the service calls, also through others. h may be nil.
func (h *Health) ExpectsLeaving(service string, callees map[string]bool) bool {
	return h != nil && slices.ContainsFunc(h.Expect, func(name string) bool {
		declared, difference, _ := strings.Cut(name, " ")
		isLeaving := difference == outcome.Leaving || difference == outcome.Cancellation
		return isLeaving && (declared == service || callees[declared])
	})
}

func (h *Health) validate(v *validationErrors, field string) {
	v.require(h.FalseAborts <= 20*unitsPerPercent, field+".falseAborts", textAboveTwenty, h.FalseAborts)
	for _, name := range h.Expect {
		v.require(len(strings.Fields(name)) > 1, field+".expect", textIncompleteDifference, name)
	}
	for _, name := range h.Require {
		v.require(len(strings.Fields(name)) > 1, field+".require", textIncompleteOperation, name)
	}
	h.Tolerance.validate(v, field+".tolerance")
	for _, service := range slices.Sorted(maps.Keys(h.Services)) {
		h.Services[service].validate(v, field+".services."+service)
	}
}

// validateGate refuses the fields of a gate that would have no effect.
func (*Health) validateGate(v *validationErrors, field string, g *Gate) {
	v.require(!slices.ContainsFunc(g.In, func(p Phase) bool { return !slices.Contains(newCodePhases(), p) }), field+".in", textSameCodeInPhase, newCodePhases())
	v.require(!g.Before && g.NoData == "" && g.NoAnswer == "", field, textNotForHealthGate)
}

// maxToleranceRatio limits the ratios of a [Tolerance].
const maxToleranceRatio = 1000

func (t Tolerance) validate(v *validationErrors, field string) {
	isRatio := func(r float64) bool { return r == 0 || r >= 1 && r <= maxToleranceRatio }
	v.require(isRatio(t.FailureRatio), field+".failureRatio", textBadRatio, t.FailureRatio, maxToleranceRatio)
	v.require(isRatio(t.LatencyRatio), field+".latencyRatio", textBadRatio, t.LatencyRatio, maxToleranceRatio)
	v.require(t.LatencyMargin == nil || *t.LatencyMargin >= 0, field+".latencyMargin", textNegative)
	v.require(t.Crashes == nil || *t.Crashes >= 0, field+".crashes", textNegative)
}

func (*Health) sideEffects(string) []Effect { return nil }
func (*Health) defaultPhases() []Phase      { return newCodePhases() }
func (h *Health) isOff() bool               { return h.Off }

func (*Health) checkSchedule(_ *Gate, s *Step, _ bool) gateSchedule {
	return gateSchedule{checkContinuously: s.Kind != Open && slices.Contains(newCodePhases(), s.Phase)}
}

// Health returns the settings of the plan's first gate with [Health], or nil if it has none.
func (p *Plan) Health() *Health {
	for i := range p.Gates {
		if h, ok := p.Gates[i].Condition().(*Health); ok {
			return h
		}
	}
	return nil
}
