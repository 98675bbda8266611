package plan

import (
	"fmt"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Defaults of the fields of a [Gate].
const (
	DefaultGateEvery    = 10 * time.Second
	DefaultGateTimeout  = 5 * time.Second
	DefaultGatePatience = time.Minute
	DefaultHeadroom     = 2.0
	DefaultTolerance    = 10 * unitsPerPercent // of a [Split]
	DefaultSplitSamples = 200
)

// The names of the gates that each plan has by default.
const (
	HeadroomName = "headroom"
	SplitName    = "split"
	HealthName   = "health" // "health-2" if the plan has another kind of gate with this name
)

// Gate is a condition for a release to continue. Exactly one of Command, URL, Prometheus,
// ErrorLogs, Headroom, Split, Health, WarmUp and Score is set.
type Gate struct {
	Name string `yaml:"name" json:"name"`
	// Command is a shell command. It gets the environment variables BLUE_GREEN_CHANNEL, _RELEASE,
	// _RELEASE_STAGE, _COLOR and _STEP. The gate passes if the command exits with 0.
	Command string `yaml:"command,omitempty" json:"command,omitempty"`
	// URL is requested with GET. The gate passes if the response status is 2xx.
	URL        string     `yaml:"url,omitempty" json:"url,omitempty"`
	Prometheus *Query     `yaml:"prometheus,omitempty" json:"prometheus,omitempty"`
	ErrorLogs  *ErrorLogs `yaml:"errorLogs,omitempty" json:"errorLogs,omitempty"`
	Headroom   *Headroom  `yaml:"headroom,omitempty" json:"headroom,omitempty"`
	Split      *Split     `yaml:"split,omitempty" json:"split,omitempty"`
	Health     *Health    `yaml:"health,omitempty" json:"health,omitempty"`
	WarmUp     *WarmUp    `yaml:"warmUp,omitempty" json:"warmUp,omitempty"`
	Score      *Score     `yaml:"score,omitempty" json:"score,omitempty"`

	// HeadersFromEnv maps a header of all HTTP requests of the gate to the environment variable that
	// contains its value. The plan is stored, so it must not contain a credential itself.
	HeadersFromEnv map[string]string `yaml:"headersFromEnv,omitempty" json:"headersFromEnv,omitempty"`

	// In lists the phases in which the gate is checked. The gate is checked after each step of
	// these phases that changes the split, during the step's hold time, and must pass before the
	// next step. The defaults are:
	//
	//   - comparisons: ramping
	//   - headroom: draining and verifying
	//   - warm-up: ramping, balancing and returning
	//   - split: all phases
	//   - other gates: ramping and verifying
	In []Phase `yaml:"in,omitempty" json:"in,omitempty"`
	// Before means that the gate must also pass before the first step of each phase.
	Before bool `yaml:"before,omitempty" json:"before,omitempty"`
	// Every is the time between two checks; 0: [DefaultGateEvery] or [DefaultHealthEvery].
	Every time.Duration `yaml:"every,omitempty" json:"every,omitempty"`
	// Timeout limits one check; 0: [DefaultGateTimeout].
	Timeout time.Duration `yaml:"timeout,omitempty" json:"timeout,omitempty"`
	// Bear is the number of consecutive failures that the gate tolerates. One more ends the step.
	Bear int `yaml:"bear,omitempty" json:"bear,omitempty"`
	// Patience is how long the release waits for missing data or a missing response; 0:
	// [DefaultGatePatience]. After that time, NoData and NoAnswer decide the result: fail (the
	// default) or pass. For a warm-up gate, Patience is the maximum duration of the warm-up.
	Patience time.Duration `yaml:"patience,omitempty" json:"patience,omitempty"`
	NoData   string        `yaml:"noData,omitempty" json:"noData,omitempty"`
	NoAnswer string        `yaml:"noAnswer,omitempty" json:"noAnswer,omitempty"`

	isDefault bool // the plan has it by default
}

// The values of [Gate.NoData] and [Gate.NoAnswer].
const (
	Fail = "fail"
	Pass = "pass"
)

var gateNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// phasesWithGates lists the phases that can have gates.
var phasesWithGates = []Phase{Draining, Ramping, Verifying, Balancing, Returning}

// checkSchedule returns when the gate is checked in a step.
func (g *Gate) checkSchedule(s *Step, isFirst bool) gateSchedule {
	c, phases := g.Condition(), g.In
	if c == nil {
		return gateSchedule{}
	}
	if len(phases) == 0 {
		phases = c.defaultPhases()
	}
	if !slices.Contains(phases, s.Phase) {
		return gateSchedule{}
	}
	return c.checkSchedule(g, s, isFirst)
}

// assignGatesToSteps adds the indices of the gates to the steps.
func (p *Plan) assignGatesToSteps(steps []Step) []Step {
	last := Phase("")
	for i := range steps {
		s := &steps[i]
		for n := range p.Gates {
			when := p.Gates[n].checkSchedule(s, s.Phase != last)
			if when.checkDuringHold {
				s.Gates = append(s.Gates, n)
			}
			if when.checkContinuously {
				s.During = append(s.During, n)
			}
			if when.checkBeforeStep {
				s.Before = append(s.Before, n)
			}
		}
		last = s.Phase
	}
	return steps
}

// optionalCondition is a kind of gate that every plan has unless it turns the gate off.
type optionalCondition interface {
	Condition
	isOff() bool
}

// defaultGates returns the gates that every plan has. They wait until the processes report their
// traffic. Missing data does not stop a release.
func defaultGates() []Gate {
	return []Gate{
		{Name: HeadroomName, Headroom: &Headroom{}, NoData: Pass, isDefault: true},
		{Name: SplitName, Split: &Split{}, Patience: splitHold, NoData: Pass, NoAnswer: Pass, isDefault: true},
		{Name: HealthName, Health: &Health{}, isDefault: true},
	}
}

// hasSameKind reports whether both gates are of the same kind.
func (g *Gate) hasSameKind(other *Gate) bool {
	return reflect.TypeOf(g.Condition()) == reflect.TypeOf(other.Condition())
}

// addDefaultGates adds each default gate of a kind that the plan does not have, and removes the
// gates that are off.
func (p *Plan) addDefaultGates() {
	for _, d := range defaultGates() {
		if !slices.ContainsFunc(p.Gates, func(g Gate) bool { return g.hasSameKind(&d) }) {
			d.Name = p.unusedGateName(d.Name)
			p.Gates = append(p.Gates, d)
		}
	}
	p.Gates = slices.DeleteFunc(p.Gates, func(g Gate) bool {
		c, isOptional := g.Condition().(optionalCondition)
		return isOptional && c.isOff()
	})
}

// unusedGateName returns the name, with a number if a gate of the plan has it.
func (p *Plan) unusedGateName(name string) string {
	unused := name
	for n := 2; slices.ContainsFunc(p.Gates, func(g Gate) bool { return g.Name == unused }); n++ {
		unused = fmt.Sprintf("%s-%d", name, n)
	}
	return unused
}

func isHTTPURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

func (p *Plan) validateGates(v *validationErrors) {
	names := map[string]bool{}
	for i := range p.Gates {
		g, field := &p.Gates[i], fmt.Sprintf("gates[%d]", i)
		v.require(gateNamePattern.MatchString(g.Name), field+".name", textBadName, g.Name, value.RuleOf(gateNamePattern))
		v.require(!names[g.Name], field+".name", textDuplicateGate, g.Name)
		v.require(g.Name != HeadroomName || g.Headroom != nil, field+".name", textReservedForHeadroom, g.Name)
		v.require(g.Name != SplitName || g.Split != nil, field+".name", textReservedForSplit, g.Name)
		names[g.Name] = true
		g.validate(v, field)
	}
}
