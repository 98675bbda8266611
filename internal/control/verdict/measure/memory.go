package measure

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Memory is what measuring keeps between two reads of the reports. No function changes the elements of its slices.
type Memory struct {
	// Baseline is the work before the first drain. Later work of the old code only fills its gaps.
	Baseline baseline.Sample
	// BaselineEnd is the time of the last read before the first drain; zero if that is unknown.
	BaselineEnd time.Time
	// Excused has levels that an operator has accepted. It is empty until then.
	Excused baseline.Sample
	// Tally has the whole requests of the release. It only grows.
	Tally baseline.Tally
	// Surge is the newest part of Tally, if that has unusually many failures.
	Surge baseline.Surge
	// Skipped only grows too.
	Skipped SkippedJobs
	// Traffic is the last known number of requests a second in the busiest service. RampTraffic is its value
	// at the end of the first deployment. 0 means unknown.
	Traffic, RampTraffic float64
	// Harm says how users fare worse than in the baseline at present, also if that is excused; zero if they do not.
	// It leaves out the trouble of bystanders.
	Harm message.Message
	// Episode has the times of harm that is not excused.
	Episode Episode
	// Silence is zero while all busy services report.
	Silence baseline.Silence
	// Totals counts each slot at most once.
	Totals Totals
	// Relations says which unchanged services are bystanders.
	Relations reporting.Relations
}

// Load returns the part of the load that needs no reports.
func (m Memory) Load() finding.Load {
	return finding.Load{
		Traffic: m.Traffic, RampTraffic: m.RampTraffic, UsualTraffic: m.Baseline.Traffic(), RushAt: m.Episode.RushAt,
		HasBaseline: len(m.Baseline) > 0,
	}
}

// Summary returns the verdict with which a release ends; zero if it has nothing to add to the last one.
func (m Memory) Summary(verdict message.Message) message.Message {
	tally := message.Join(m.Tally.Message(m.Baseline), m.Skipped.Message())
	if tally.IsZero() {
		return m.Harm
	}
	return message.Join(cmp.Or(m.Harm, verdict), tally)
}

// Totals adds up the work on which a release completes.
type Totals struct {
	// Old has the work of the old code, apart from times of harm. It is far more than that of the baseline.
	Old baseline.Sums `yaml:"old,omitempty"`
	// Intended has the work of the new code at full load, if the plan or an operator has accepted a difference.
	Intended baseline.Sums `yaml:"intended,omitempty"`
	// Watched has the work since the second deployment, or that of the present extension of the last watch.
	Watched baseline.Sums `yaml:"watched,omitempty"`
}

// RestartLastWatch forgets the work that the last watch has seen so far.
func (t *Totals) RestartLastWatch() { t.Watched.Levels = nil }

// reference returns the failures with which the last watch is compared.
func (m Memory) reference() baseline.Sample {
	return m.Totals.Old.Reference(m.Baseline).Worst(m.Excused).Worst(m.Totals.Intended.Levels)
}

// BlindSpot says what the last watch of a completed release could not have detected. It is zero after enough work,
// and if a runner of an earlier version has watched.
func (m Memory) BlindSpot(p *plan.Plan, changed []string) message.Message {
	if m.Totals.Watched.Until == 0 {
		return message.Message{}
	}
	return m.Totals.Watched.BlindSpot(m.reference(), p.Health(), changed)
}

// SkippedJobs names the jobs whose runs closed gates have refused without a substitute, in sorted order. The
// deployment ends the processes that have reported them.
type SkippedJobs []string

const maxSkippedJobs = 5

var textSkippedJobs = message.Declare("response.skipped-jobs", "closed gates have refused runs of %s while no other process started one")

// With returns the jobs with further ones.
func (s SkippedJobs) With(names ...string) SkippedJobs {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(s, names))))
	return all[:min(len(all), maxSkippedJobs)]
}

// Message names the jobs. It is zero if there are none.
func (s SkippedJobs) Message() message.Message {
	if len(s) == 0 {
		return message.Message{}
	}
	return textSkippedJobs.New(strings.Join(s, ", "))
}
