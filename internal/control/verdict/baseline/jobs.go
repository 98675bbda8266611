package baseline

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// runs is the [Subject.Of] of a level that has only [Level.Jobs].
const runs = "runs"

// Jobs has the usual progress of a service's scheduled jobs, by their names. No function changes a Jobs.
type Jobs map[string]Job

// Job is the usual progress of one job.
type Job struct {
	LongestRun time.Duration `yaml:"longest,omitempty"`
	IsOverdue  bool          `yaml:"overdue,omitempty"`
}

// worst returns the jobs of both, each with its worse figures.
func (j Jobs) worst(other Jobs) Jobs {
	if len(other) == 0 {
		return j
	}
	worst := Jobs{}
	maps.Copy(worst, j)
	for _, name := range slices.Sorted(maps.Keys(other)) {
		if u, isKnown := j[name]; isKnown || len(worst) < maxOperationsOfLevel {
			worst[name] = Job{max(u.LongestRun, other[name].LongestRun), u.IsOverdue || other[name].IsOverdue}
		}
	}
	return worst
}

// jobProcess is a process with jobs.
type jobProcess struct {
	*sdk.Identity
	isOpen      bool // its stage lets it start runs
	progress    []inventory.JobProgress
	gates       []inventory.GateHistory
	clockOffset time.Duration // see [sdk.Report.ClockOffset]
}

// readJobProcesses returns the processes with jobs by their service. An invalid section counts as missing.
func readJobProcesses(ch *sdk.Channel, reports []sdk.Report) map[string][]jobProcess {
	byService := map[string][]jobProcess{}
	for i := range reports {
		r, id := &reports[i], &reports[i].Identity
		isInRelease := ch.Has(id.Service) && id.Lane == ""
		if !isInRelease || !slices.Contains(r.Caps, sdk.KindJob) {
			continue
		}
		isFull := id.Color == sdk.Neutral || ch.StageOf(id.Color) == sdk.Full
		p := jobProcess{Identity: id, isOpen: !r.Leaving && isFull, clockOffset: r.ClockOffset}
		p.progress, _ = sdk.ReadSections[inventory.JobProgress](r, inventory.JobProgressSection)
		p.gates, _ = sdk.ReadSections[inventory.GateHistory](r, inventory.GateSection)
		byService[id.Service] = append(byService[id.Service], p)
	}
	return byService
}

// sampleJobs returns a level for each service that has run a job on the colours.
func (c Counts) sampleJobs(colors []sdk.Color) (all Sample) {
	for service, processes := range c.jobs {
		l := Level{Subject: Subject{service, runs}}
		for _, p := range processes {
			if slices.Contains(colors, p.Color) {
				l.Jobs = l.Jobs.worst(p.sample())
			}
		}
		if l.Jobs != nil {
			all = append(all, l)
		}
	}
	return all
}

func (p jobProcess) sample() Jobs {
	all := Jobs{}
	for _, j := range p.progress {
		all[j.Job] = Job{time.Duration(j.LongestRun) * time.Second, j.DueAt > 0}
	}
	return all
}

var (
	textBlockedJob = message.Declare("harm.blocked-job", "%s: a run of the job %s has been due for %s, but the previous one has not ended on %s; runs took up to %s before")
	textDeniedJob  = message.Declare("harm.denied-job", "%s: a run of the job %s has been due for %s, but Nacos denies the processes of %s access to it")
)

// findOverdueRuns returns harm for each job of a level whose due run a colour does not start. A job whose runs have
// always overlapped its trigger times is no harm.
func (c Counts) findOverdueRuns(color sdk.Color, with Level) (found []*Harm) {
	processes := c.jobs[with.Service]
	h := Harm{Usual: with, Color: color, Bad: 1, All: 1, IsLasting: true}
	for _, p := range processes {
		now := c.now.Add(-p.clockOffset) // by the clock of the process
		for _, j := range p.progress {
			usual, isKnown := with.Jobs[j.Job]
			switch due := now.Sub(time.Unix(j.DueAt, 0)).Round(time.Second); {
			case p.Color != color, !isKnown, usual.IsOverdue:
			case j.DueAt == 0, due < inventory.JobOverdueAfter:
			case j.RunningSince > 0 && now.Sub(time.Unix(j.RunningSince, 0)) > pauseRatio*usual.LongestRun:
				found = append(found, h.asUndone(c.now, due, textBlockedJob.New(with.Service, j.Job, due, message.Color(color), usual.LongestRun)))
			case p.isOpen && isDeniedToAll(processes, j.Job):
				found = append(found, h.asUndone(c.now, due, textDeniedJob.New(with.Service, j.Job, due, message.Color(color))))
			}
		}
	}
	return found
}

// isDeniedToAll reports whether each open process has a due run of the job, and none in progress.
func isDeniedToAll(processes []jobProcess, job string) bool {
	isDenied := func(j inventory.JobProgress) bool {
		isWaiting := j.DueAt > 0 && j.RunningSince == 0
		return j.Job == job && isWaiting
	}
	return !slices.ContainsFunc(processes, func(p jobProcess) bool { return p.isOpen && !slices.ContainsFunc(p.progress, isDenied) })
}
