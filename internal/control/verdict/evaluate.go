package verdict

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Verdict is the result of a gate.
type Verdict int

// The possible verdicts.
const (
	Passes   Verdict = iota
	Fails            // the data is outside the limits
	NoData           // there is no data to judge yet
	NoAnswer         // the check could not be done
)

// String returns the verdict in words.
func (v Verdict) String() string {
	return [...]string{"passes", "fails", "no data", "no answer"}[v&3]
}

// Answer is a verdict with its reason.
type Answer struct {
	Verdict Verdict
	Score   float64 // from 0 to 1; only if Verdict is Passes or Fails
	Text    message.Message
	// IsIncomplete means that the Verdict is NoAnswer because the gate needs the rules or the reports
	// of processes, and these have not come back yet.
	IsIncomplete bool
	// ChangesShare means that Text announces a share that the runner publishes between the steps of its plan.
	ChangesShare bool `json:",omitempty"`
	// Health is the verdict behind the answer of a gate with [plan.Health]; nil if there is none.
	Health *Health `json:"-"`
}

// newAnswer returns an answer. One that passes has the full score.
func newAnswer(v Verdict, text message.Message) Answer {
	a := Answer{Verdict: v, Text: text}
	if v == Passes {
		a.Score = 1
	}
	return a
}

func passingAnswer(format string, args ...any) Answer {
	return Answer{Verdict: Passes, Score: 1, Text: message.Text(fmt.Sprintf(format, args...))}
}

func failingAnswer(format string, args ...any) Answer {
	return Answer{Verdict: Fails, Text: message.Text(fmt.Sprintf(format, args...))}
}

func checkErrorAnswer(err error) Answer { return Answer{Verdict: NoAnswer, Text: message.OfError(err)} }

func incompleteDataAnswer(err error) Answer {
	return Answer{Verdict: NoAnswer, Text: message.OfError(err), IsIncomplete: true}
}

// Number checks that all results of a query are within its limits. It ignores results that are NaN.
func Number(q *plan.Query, results []float64) Answer {
	results = slices.DeleteFunc(slices.Clone(results), math.IsNaN)
	if len(results) == 0 {
		return newAnswer(NoData, textNoResult.New())
	}
	worst := passingAnswer("%s", formatNumbers(results))
	for _, n := range results {
		var a Answer
		switch {
		case q.Min != nil && n < *q.Min:
			value, limit := formatApart(n, *q.Min, 'g', 6)
			a = newAnswer(Fails, textBelow.New(value, limit))
			a.Score = scoreOutOfBoundsValue(n, *q.Min, q.Worst)
		case q.Max != nil && n > *q.Max:
			value, limit := formatApart(n, *q.Max, 'g', 6)
			a = newAnswer(Fails, textAbove.New(value, limit))
			a.Score = scoreOutOfBoundsValue(n, *q.Max, q.Worst)
		default:
			continue
		}
		if worst.Verdict == Passes || a.Score < worst.Score {
			worst = a
		}
	}
	return worst
}

// scoreOutOfBoundsValue returns the score of a value outside the bound. The score falls linearly from 1 at the
// bound to 0 at the worst value.
func scoreOutOfBoundsValue(n, bound float64, worst *float64) float64 {
	if worst == nil || *worst == bound {
		return 0
	}
	score := (*worst - n) / (*worst - bound)
	if math.IsNaN(score) { // the value is infinite
		return 0
	}
	return min(1, max(0, score))
}

func formatNumbers(all []float64) string {
	texts := make([]string, len(all))
	for i, n := range all {
		texts[i] = fmt.Sprintf("%.6g", n)
	}
	return strings.Join(texts, " ")
}

// Compare checks the value of the step's colour against the value of the other colour.
func Compare(c *plan.Comparison, is, other float64) Answer {
	if math.IsNaN(is) || math.IsNaN(other) {
		return newAnswer(NoData, textNoResultOfColor.New())
	}
	value, otherValue := formatApart(is, other, 'g', 6)
	text := textCompared.New(value, otherValue)
	tooMuch := c.Difference == nil || is-other > *c.Difference
	tooOften := c.Ratio == nil || is > *c.Ratio*other
	if tooMuch && tooOften {
		return newAnswer(Fails, text)
	}
	return newAnswer(Passes, text)
}

// enough checks the number of observations.
func enough(samples, least float64) Answer {
	if math.IsNaN(samples) || samples < least {
		value, limit := formatApart(samples, least, 'g', 6)
		return newAnswer(NoData, textFewSamples.New(value, limit))
	}
	return passingAnswer("%.6g observations", samples)
}

// Total combines the answers of a score's members, which are in the order of s.Of. If a member has
// no data or did not respond, neither has the score, unless the other members already decide the
// result.
func Total(s *plan.Score, members []Answer) Answer {
	sum, most, weights := 0.0, 0.0, 0.0
	missing := passingAnswer("")
	texts := make([]string, 0, len(members))
	for i, a := range members {
		m := &s.Of[i]
		weight := m.Weight
		if weight == 0 {
			weight = 1
		}
		weights += weight
		if a.Verdict == NoData || a.Verdict == NoAnswer {
			most += weight
			missing = newAnswer(max(missing.Verdict, a.Verdict), textFinding.New(m.Name, a.Text))
			continue
		}
		if a.Score < m.Floor {
			score, floor := formatApart(a.Score, m.Floor, 'f', 2)
			return newAnswer(Fails, textMemberScore.New(m.Name, score, floor, a.Text))
		}
		sum, most = sum+weight*a.Score, most+weight*a.Score
		texts = append(texts, fmt.Sprintf("%s %.2f", m.Name, a.Score))
	}
	const rounding = 1e-9
	switch {
	case most/weights < s.Floor-rounding:
		score, floor := formatApart(most/weights, s.Floor, 'f', 2)
		a := newAnswer(Fails, textScore.New(score, floor, strings.Join(texts, ", ")))
		a.Score = sum / weights
		return a
	case missing.Verdict != Passes:
		return missing
	}
	return Answer{Verdict: Passes, Score: sum / weights, Text: message.Text(fmt.Sprintf("scores %.2f: %s", sum/weights, strings.Join(texts, ", ")))}
}
