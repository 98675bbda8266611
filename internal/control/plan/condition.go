package plan

import (
	"fmt"
	"slices"
	"strings"
)

// Condition is the kind of a [Gate] with its settings: a [Command], a [URL], or a pointer to a
// [Query], [ErrorLogs], [Headroom], [Split], [Health], [WarmUp] or [Score]. Package verdict evaluates
// it.
type Condition interface {
	settings
	// defaultPhases returns the phases of a gate that names none.
	defaultPhases() []Phase
	// checkSchedule returns when the gate is checked in a step of its phases. isFirst means that the step
	// begins its phase.
	checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule
}

// settings is a kind of gate or deployment.
type settings interface {
	// validate adds the problems of the settings, which are at field in the plan.
	validate(v *validationErrors, field string)
	// sideEffects returns the commands and requests of the settings, which are at field in the plan.
	sideEffects(field string) []Effect
}

// gateSchedule says when a gate is checked in one step.
type gateSchedule struct {
	checkBeforeStep   bool // the step begins when the gate has passed
	checkDuringHold   bool // during the hold time, until the gate has passed
	checkContinuously bool // for as long as the release is in the step
}

// oneOfField is one of several fields of which exactly one must be set.
type oneOfField[T settings] struct {
	name  string
	isSet bool
	value T
}

// conditionFields lists all kinds of gates.
func (g *Gate) conditionFields() []oneOfField[Condition] {
	return []oneOfField[Condition]{
		{"command", g.Command != "", Command(g.Command)},
		{"url", g.URL != "", URL(g.URL)},
		{"prometheus", g.Prometheus != nil, g.Prometheus},
		{"errorLogs", g.ErrorLogs != nil, g.ErrorLogs},
		{"headroom", g.Headroom != nil, g.Headroom},
		{"split", g.Split != nil, g.Split},
		{"health", g.Health != nil, g.Health},
		{"warmUp", g.WarmUp != nil, g.WarmUp},
		{"score", g.Score != nil, g.Score},
	}
}

// Condition returns what the gate checks. It returns nil if the gate sets no kind, or several.
func (g *Gate) Condition() Condition { return oneOfValue(g.conditionFields()) }

// oneOfValue returns the value of the field that is set, or nil unless there is exactly one.
func oneOfValue[T settings](all []oneOfField[T]) (value T) {
	if set := slices.DeleteFunc(all, func(c oneOfField[T]) bool { return !c.isSet }); len(set) == 1 {
		return set[0].value
	}
	return value
}

// validateOneOf checks that exactly one field is set, and validates each field that is.
func validateOneOf[T settings](v *validationErrors, field string, all []oneOfField[T]) {
	var names []string
	set := 0
	for _, c := range all {
		if names = append(names, c.name); c.isSet {
			set++
		}
	}
	last := len(names) - 1
	v.require(set == 1, field, textWantOneOf, strings.Join(names[:last], ", "), names[last])
	for _, c := range all {
		if c.isSet {
			c.value.validate(v, field+"."+c.name)
		}
	}
}

// newCodePhases returns the phases in which the new code gets traffic and can be aborted.
func newCodePhases() []Phase { return []Phase{Ramping, Verifying} }

// defaultCheckSchedule checks a gate after each change of the share and while the new code is accepted.
func defaultCheckSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return gateSchedule{checkBeforeStep: g.Before && isFirst, checkDuringHold: s.Kind == Share || s.Kind == Person && s.Phase == Verifying}
}

// Command is a shell command as a [Condition] or a [Method].
type Command string

func (Command) validate(*validationErrors, string) {}
func (c Command) sideEffects(field string) []Effect {
	return []Effect{{Field: field, Command: string(c)}}
}
func (Command) defaultPhases() []Phase { return newCodePhases() }
func (Command) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return defaultCheckSchedule(g, s, isFirst)
}

// URL is an HTTP request as a [Condition] or a [Method]. It may read variables: see [URL.Expand].
type URL string

func (u URL) validate(v *validationErrors, field string) {
	v.require(isHTTPURL(string(u)), field, textNotHTTPURL, u)
}

func (u URL) sideEffects(field string) []Effect {
	all := []Effect{{Field: field, URL: string(u)}}
	for _, name := range u.variables() {
		all = append(all, Effect{Field: field, Variable: name})
	}
	return all
}

func (URL) defaultPhases() []Phase { return newCodePhases() }
func (URL) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return defaultCheckSchedule(g, s, isFirst)
}

func (g *Gate) validate(v *validationErrors, field string) {
	validateOneOf(v, field, g.conditionFields())
	g.validateHeaders(v, field)
	for j, phase := range g.In {
		v.require(slices.Contains(phasesWithGates, phase), fmt.Sprintf("%s.in[%d]", field, j), textUnknownPhase, phase, phasesWithGates)
	}
	if c, ok := g.Condition().(interface {
		validateGate(v *validationErrors, field string, g *Gate)
	}); ok {
		c.validateGate(v, field, g)
	}
	v.require(g.Every >= 0, field+".every", textNegativeDuration, g.Every)
	v.require(g.Timeout >= 0, field+".timeout", textNegativeDuration, g.Timeout)
	v.require(g.Patience >= 0, field+".patience", textNegativeDuration, g.Patience)
	v.require(g.Bear >= 0, field+".bear", textNegativeCount, g.Bear)
	policies := []string{"", Fail, Pass}
	v.require(slices.Contains(policies, g.NoData), field+".noData", textUnknownPolicy, g.NoData)
	v.require(slices.Contains(policies, g.NoAnswer), field+".noAnswer", textUnknownPolicy, g.NoAnswer)
}
