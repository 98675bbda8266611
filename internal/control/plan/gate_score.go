package plan

import (
	"fmt"
	"slices"
)

// Score combines several gates. Each of them scores from 0 to 1, and the weighted mean must reach
// Floor.
type Score struct {
	Floor float64  `yaml:"floor" json:"floor"`
	Of    []Member `yaml:"of" json:"of"`
}

// Member is one gate of a [Score].
type Member struct {
	Name       string     `yaml:"name" json:"name"`
	Weight     float64    `yaml:"weight,omitempty" json:"weight,omitempty"` // 0: 1
	Floor      float64    `yaml:"floor,omitempty" json:"floor,omitempty"`   // minimum of the member's own score
	Command    string     `yaml:"command,omitempty" json:"command,omitempty"`
	URL        string     `yaml:"url,omitempty" json:"url,omitempty"`
	Prometheus *Query     `yaml:"prometheus,omitempty" json:"prometheus,omitempty"`
	ErrorLogs  *ErrorLogs `yaml:"errorLogs,omitempty" json:"errorLogs,omitempty"`
}

// Gate returns the member as a separate gate.
func (m *Member) Gate() *Gate {
	return &Gate{Name: m.Name, Command: m.Command, URL: m.URL, Prometheus: m.Prometheus, ErrorLogs: m.ErrorLogs}
}

// conditionFields lists the kinds of gates that a member can have.
func (m *Member) conditionFields() []oneOfField[Condition] {
	return slices.DeleteFunc(m.Gate().conditionFields(), func(c oneOfField[Condition]) bool {
		return !slices.Contains([]string{"command", "url", "prometheus", "errorLogs"}, c.name)
	})
}

func (s *Score) validate(v *validationErrors, field string) {
	v.require(s.Floor > 0 && s.Floor <= 1, field+".floor", textBadScoreFloor, s.Floor)
	v.require(len(s.Of) > 0, field+".of", textEmpty)
	names := map[string]bool{}
	for i := range s.Of {
		m, at := &s.Of[i], fmt.Sprintf("%s.of[%d]", field, i)
		v.require(gateNamePattern.MatchString(m.Name) && !names[m.Name], at+".name", textBadMetricName, m.Name)
		names[m.Name] = true
		v.require(m.Weight >= 0, at+".weight", textNegativeNumber, m.Weight)
		v.require(m.Floor >= 0 && m.Floor <= 1, at+".floor", textBadMetricFloor, m.Floor)
		validateOneOf(v, at, m.conditionFields())
	}
}

func (s *Score) sideEffects(field string) (all []Effect) {
	for i := range s.Of {
		all = append(all, oneOfSideEffects(fmt.Sprintf("%s.of[%d]", field, i), s.Of[i].Gate().conditionFields())...)
	}
	return all
}

func (*Score) defaultPhases() []Phase { return newCodePhases() }
func (*Score) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return defaultCheckSchedule(g, s, isFirst)
}
