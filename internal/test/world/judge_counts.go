package world

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// maxRates has the largest part of the stories of [Draw] in which each count may occur.
var maxRates = map[string]float64{
	// The gate aims at 1 % of false aborts. The other rates are at least twice the measured ones.
	"good code was aborted":                            0.01,
	"good code was aborted without a fault":            0.002,
	"good code needed a person":                        0.12,
	"good code needed a person without a fault":        0.004,
	"harm was announced for good code":                 0.06,
	"harm was announced for good code without a fault": 0.002,

	// 1 % and 2 % of the stories with one outside event, which are about a tenth of all.
	blamedCode:   0.001,
	neededPerson: 0.002,

	// Stories with a faint fault are 2 % of all, and have only 6 requests a second.
	missedFaintFault: 0.005,

	"an abort was blocked":        0.03,
	"retries failed":              0.03,
	"rollback had to be repeated": 0.03,

	"excused: a colour had no instance":               0.12,
	"excused: a colour was too small for all traffic": 0.02,
	"excused: a new host has never reached Nacos":     0.02,
	"excused: a process had lost Nacos":               0.02,
	"excused: no baseline shows the harm":             0.02,
	lackedOwnColor:                                    0.02,

	// Only nights without a person have these.
	leftByKill:        0.12,
	leftByNacos:       0.08,
	leftForUsers:      0.08,
	failedTrialInVain: 0.005,

	notCompleted: 0.5, // events and bad code end about a third of the releases
}

const (
	notCompleted = "release was not completed"

	// falseAlarmRate is the probability that chance takes a count with its largest rate beyond its limit.
	falseAlarmRate = 1e-4
)

// Counts adds up the notes of random stories. The zero value is ready for use.
type Counts struct {
	stories int
	byKind  map[string]int
}

// Add counts a story.
func (c *Counts) Add(r Result) {
	if c.byKind == nil {
		c.byKind = map[string]int{}
	}
	c.stories++
	for kind := range r.Notes {
		c.byKind[kind]++
	}
	if r.Record.State.Status != record.Completed && len(r.Jobs) == 0 { // most pipelines are cancelled, or have bad code
		c.byKind[notCompleted]++
	}
}

// Check returns an error for each count that is beyond its limit, or has none.
func (c *Counts) Check() error {
	var problems []error
	for _, kind := range sortedKeys(c.byKind) {
		rate, hasLimit := maxRates[kind]
		if !hasLimit {
			problems = append(problems, fmt.Errorf("%s: the count has no limit; add it to maxRates", kind))
		} else if limit := CountLimit(c.stories, rate); c.byKind[kind] > limit {
			problems = append(problems, fmt.Errorf("%s: in %d of %d stories; want at most %d", kind, c.byKind[kind], c.stories, limit))
		}
	}
	return errors.Join(problems...)
}

// String returns a table of the counts and their limits.
func (c *Counts) String() string {
	var table strings.Builder
	fmt.Fprintf(&table, "%6s %6s\n", "count", "limit")
	for _, kind := range sortedKeys(maxRates) {
		fmt.Fprintf(&table, "%6d %6d %s\n", c.byKind[kind], CountLimit(c.stories, maxRates[kind]), kind)
	}
	return table.String()
}

// CountLimit returns the smallest count that n stories with the rate exceed less often than falseAlarmRate.
func CountLimit(n int, rate float64) int {
	logFactorial := func(k int) float64 {
		value, _ := math.Lgamma(float64(k + 1))
		return value
	}
	tail := 0.0
	for k := n; k > 0; k-- {
		logWays := logFactorial(n) - logFactorial(k) - logFactorial(n-k)
		tail += math.Exp(logWays + float64(k)*math.Log(rate) + float64(n-k)*math.Log1p(-rate))
		if tail >= falseAlarmRate {
			return k
		}
	}
	return 0
}
