package baseline

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sums adds up the work of a long time. It shows failures that are too rare, or too scattered, for [Counts.Compare].
type Sums struct {
	Levels Sample       `yaml:"levels,omitempty"` // only with Ended and Failed
	Until  outcome.Slot `yaml:"until,omitempty"`  // the first slot that is not counted
}

// Add returns the sums with the work that the colours have reported since, for the subjects of a baseline. Without
// colours, it skips that work.
func (s Sums) Add(c Counts, baseline Sample, colors ...sdk.Color) Sums {
	if c.completeUntil <= s.Until {
		return s
	}
	next := Sums{Until: c.completeUntil}
	for _, usual := range baseline {
		sum, series := s.Levels.Of(usual.Subject), c.series[usual.Subject]
		for _, color := range colors {
			for slot, counts := range series.bySlot(color, usual.scope()) {
				if max(s.Until, next.Until-windowSlots) <= slot && slot < next.Until {
					sum.Ended += counts.Ended
					sum.Failed += counts.Failed
				}
			}
		}
		if sum.Subject = usual.Subject; sum.Ended > 0 && sum.Subject != wholeRequests {
			next.Levels = append(next.Levels, sum)
		}
	}
	return next
}

// Reference returns a baseline with the sums in place of its own counts, where they cover more work.
func (s Sums) Reference(baseline Sample) Sample {
	reference := slices.Clone(baseline)
	for i := range reference {
		if l, sum := &reference[i], s.Levels.Of(reference[i].Subject); sum.Ended > l.Ended {
			l.Ended, l.Failed = sum.Ended, sum.Failed
		}
	}
	return reference
}

var (
	textSum        = message.Declare("harm.sum", "%s: %d of %d %s failed on the new code, %d of %d on the old code")
	textUndetected = message.Declare("harm.undetected", "%s had only %d %s in the last watch, so up to %.0f%% of failures would have gone unnoticed")
	textNoBaseline = message.Declare("harm.no-baseline", "the last watch had no baseline for the failures of %s")
	textUnwatched  = message.Declare("harm.unwatched", "there was too little work or time for a baseline, so a fault after the second deployment would have gone unnoticed")
)

// Excess describes the subject that most clearly fails more often than the reference tolerates. It is zero if none does.
func (s Sums) Excess(reference Sample, settings *plan.Health) (strongest finding.Finding) {
	for _, sum := range s.Levels {
		usual := reference.Of(sum.Subject)
		if evidence := evidenceOfExcess(sum.Failed, sum.Ended, usual, settings); evidence > strongest.Evidence {
			strongest = sum.finding(sdk.Neutral, stats.Counts{Bad: sum.Failed, Total: sum.Ended}, time.Time{})
			strongest.Symptom = finding.Failures
			strongest.Evidence = evidence
			strongest.Text = textSum.New(sum.Service, sum.Failed, sum.Ended, textsOfWork[sum.Of].New(), usual.Failed, usual.Ended)
		}
	}
	return strongest
}

// evidenceOfExcess returns 0 unless the failures are probably above the tolerance.
func evidenceOfExcess(failed, ended int64, usual Level, settings *plan.Health) float64 {
	evidence := stats.Counts{Bad: failed, Total: ended}.EvidenceAbove(toleratedFailures(usual, Loosen(settings.ToleranceOf(usual.Service))))
	if failed < stats.MinEvents || evidence < stats.Possible {
		return 0
	}
	return evidence
}

// littleWork is the amount of work below which a sum may miss 5 % of failures.
const littleWork = 150

// BlindSpot says what [Sums.Excess] could not have detected in the changed services for lack of work. It is zero if
// all of them have enough.
func (s Sums) BlindSpot(reference Sample, settings *plan.Health, changed []string) message.Message {
	reference = slices.DeleteFunc(slices.Clone(reference), func(l Level) bool { return l.Subject == wholeRequests || l.Ended == 0 })
	if len(reference) == 0 {
		return textUnwatched.New()
	}
	reference = slices.DeleteFunc(reference, func(l Level) bool { return !slices.Contains(changed, l.Service) })
	text := s.describeQuietest(reference, settings)
	unknown := slices.DeleteFunc(slices.Clone(changed), func(service string) bool {
		return slices.ContainsFunc(reference, func(l Level) bool { return l.Service == service })
	})
	if len(unknown) > 0 {
		text = message.Join(text, textNoBaseline.New(strings.Join(unknown, ", ")))
	}
	return text
}

// describeQuietest says how many failures the subject with the least work could have hidden; zero if it has enough.
func (s Sums) describeQuietest(reference Sample, settings *plan.Health) message.Message {
	if len(reference) == 0 {
		return message.Message{}
	}
	usual := slices.MinFunc(reference, func(a, b Level) int {
		return cmp.Or(cmp.Compare(s.Levels.Of(a.Subject).Ended, s.Levels.Of(b.Subject).Ended), a.compare(b.Subject))
	})
	ended, percent := s.Levels.Of(usual.Subject).Ended, 100.0
	if ended >= littleWork {
		return message.Message{}
	}
	for failed := ended; failed > 0 && evidenceOfExcess(failed, ended, usual, settings) > 0; failed-- {
		percent = math.Ceil(100 * float64(failed) / float64(ended))
	}
	return textUndetected.New(usual.Service, ended, textsOfWork[usual.Of].New(), percent)
}
