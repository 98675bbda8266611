package baseline

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SkippedJob is a job whose runs a closed gate has refused at a time when no other process ran it.
type SkippedJob struct {
	Name    string    // the service and the job
	Color   sdk.Color // of the closed gates
	Refused int64     // by the present processes of that colour
	// IsLost means that the runs are lost. Otherwise the open processes may only have their trigger times at other moments.
	IsLost bool
}

var textLostRuns = message.Declare("harm.lost-runs", "the job %s loses runs: the closed gates of %s have refused %d, and no process has run the job at some of these times")

// SkippedJobs returns the skipped jobs, sorted by name. They are no result of [Counts.Compare], because their cause is
// known: neither the new code nor the load, but the closed gate.
func (c Counts) SkippedJobs() (skipped []SkippedJob) {
	for _, service := range slices.Sorted(maps.Keys(c.jobs)) {
		for _, name := range refusedJobs(c.jobs[service]) {
			if job, isSkipped := gatesOf(c.jobs[service], name).judge(c.channel); isSkipped {
				job.Name = service + " " + name
				skipped = append(skipped, job)
			}
		}
	}
	return skipped
}

// LostRuns describes the first job that loses runs. It is zero if none does.
func (c Counts) LostRuns() message.Message {
	for _, j := range c.SkippedJobs() {
		if j.IsLost {
			return textLostRuns.New(j.Name, message.Color(j.Color), j.Refused)
		}
	}
	return message.Message{}
}

// A run between these times before and after a refusal makes up for it. Clocks differ, and a scheduler may retry.
const (
	earliestSubstitute = 5 * time.Second
	latestSubstitute   = 15 * time.Second
)

// processGate is the gate of a job in one process. A history that is not reported is zero, and so covers no time.
type processGate struct {
	jobProcess
	inventory.GateHistory
}

// jobGates has the gates of one job in all processes.
type jobGates []processGate

// refusedJobs returns the jobs with a refused run on a closed colour, sorted.
func refusedJobs(processes []jobProcess) (names []string) {
	for _, p := range processes {
		for _, h := range p.gates {
			if !p.isOpen && len(h.RefusalAges) > 0 {
				names = append(names, h.Job)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func gatesOf(processes []jobProcess, job string) (gates jobGates) {
	for _, p := range processes {
		g := processGate{jobProcess: p}
		if i := slices.IndexFunc(p.gates, func(h inventory.GateHistory) bool { return h.Job == job }); i >= 0 {
			g.GateHistory = p.gates[i]
		}
		gates = append(gates, g)
	}
	return gates
}

// judge looks for refusals without a run.
//
// One such refusal proves no loss: each process may have its own ticker, with its own phase. But then each open process
// with the same code has a run between two refusals of a closed one. So runs are lost if there is none, even with half
// of that time added on both sides.
func (gates jobGates) judge(ch *sdk.Channel) (job SkippedJob, isSkipped bool) {
	for _, g := range gates {
		if len(g.RefusalAges) == 0 || ch.StageOf(g.Color) == sdk.Full {
			continue
		}
		job.Color = g.Color
		job.Refused += g.Refused
		hasSameSchedule := slices.ContainsFunc(gates, func(o processGate) bool { return o.isOpen && o.Version == g.Version })
		for i, age := range g.RefusalAges {
			at := g.At - age
			isSkipped = isSkipped || gates.wereIdle(at-earliestSubstitute.Milliseconds(), at+latestSubstitute.Milliseconds())
			if i == 0 {
				continue
			}
			if gap := g.RefusalAges[i-1] - age; gates.wereIdle(at-gap-gap/2, at+gap/2) {
				isSkipped, job.IsLost = true, job.IsLost || hasSameSchedule
			}
		}
	}
	return job, isSkipped
}

// wereIdle reports whether some gates are open, and the histories show that no process ran the job between two times.
// The times are milliseconds since 1970.
func (gates jobGates) wereIdle(from, until int64) bool {
	hasOpenGate := false
	for _, g := range gates {
		isUnknown := from < g.At-g.KnownAge || until > g.At
		hasRun := slices.ContainsFunc(g.RunAges, func(ages [2]int64) bool { return g.At-ages[0] <= until && g.At-ages[1] >= from })
		mayHaveRun := g.isOpen && isUnknown
		if mayHaveRun || hasRun {
			return false
		}
		hasOpenGate = hasOpenGate || g.isOpen
	}
	return hasOpenGate
}
