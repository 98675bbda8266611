package plan

import "time"

// MaxQueryInterval limits the placeholder {{interval}} of a [Query], so that earlier requests do not hide a late fault.
const MaxQueryInterval = 5 * time.Minute

// Query is a query to a Prometheus server.
type Query struct {
	Address string `yaml:"address" json:"address"`
	// Query is an expression that returns numbers. It may contain the placeholders {{color}},
	// {{other}}, {{channel}} and {{release}}, which stand for the values of the step. {{interval}} is
	// the time since the colour was opened with its present code, as a range. If the query returns
	// several results, all must be within the limits.
	Query string   `yaml:"query" json:"query"`
	Min   *float64 `yaml:"min,omitempty" json:"min,omitempty"`
	Max   *float64 `yaml:"max,omitempty" json:"max,omitempty"`
	// Worst is the value that scores 0 in a [Score]. Between Max (or Min) and Worst the score falls
	// linearly. Without Worst, each value outside the limits scores 0.
	Worst *float64 `yaml:"worst,omitempty" json:"worst,omitempty"`
	// Compare runs the query for both colours. Each result must be one number.
	Compare *Comparison `yaml:"compare,omitempty" json:"compare,omitempty"`
	// Samples is a query for the number of observations of each queried colour. Fewer than
	// MinSamples count as missing data.
	Samples    string  `yaml:"samples,omitempty" json:"samples,omitempty"`
	MinSamples float64 `yaml:"minSamples,omitempty" json:"minSamples,omitempty"`
}

// Comparison limits how much the value of the step's colour may exceed the value of the other
// colour. If both limits are set, the gate fails only if the value exceeds both, because small
// numbers have large ratios.
type Comparison struct {
	Ratio      *float64 `yaml:"ratio,omitempty" json:"ratio,omitempty"`
	Difference *float64 `yaml:"difference,omitempty" json:"difference,omitempty"`
}

func (q *Query) validate(v *validationErrors, field string) {
	v.require(isHTTPURL(q.Address), field+".address", textNotHTTPURL, q.Address)
	v.require(q.Query != "", field+".query", textMissing)
	v.require(q.Min != nil || q.Max != nil || q.Compare != nil, field, textNeedsBound)
	if q.Worst != nil {
		above := q.Max != nil && *q.Worst > *q.Max && q.Min == nil
		below := q.Min != nil && *q.Worst < *q.Min && q.Max == nil
		v.require(above || below, field+".worst", textBadWorst)
	}
	v.require(q.MinSamples >= 0, field+".minSamples", textNegativeNumber, q.MinSamples)
	v.require((q.Samples != "") == (q.MinSamples > 0), field+".minSamples", textSamplesApart)
	if c := q.Compare; c != nil {
		v.require(c.Ratio != nil || c.Difference != nil, field+".compare", textNeedsComparison)
		v.require(c.Ratio == nil || *c.Ratio > 0, field+".compare.ratio", textNotPositive)
		v.require(c.Difference == nil || *c.Difference >= 0, field+".compare.difference", textNegative)
	}
}

func (q *Query) sideEffects(field string) []Effect {
	return URL(q.Address).sideEffects(field + ".address")
}

func (q *Query) defaultPhases() []Phase {
	if q.Compare != nil { // later, the old code gets no requests
		return []Phase{Ramping}
	}
	return newCodePhases()
}

func (*Query) checkSchedule(g *Gate, s *Step, isFirst bool) gateSchedule {
	return defaultCheckSchedule(g, s, isFirst)
}
