package world

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
)

const (
	jobDuration    = 4 * time.Second
	maxJobIdleTime = 2 * time.Minute // six trigger times, or more
)

// jobLedger has the runs of the timed jobs of the last service.
type jobLedger struct {
	world *world

	mu   sync.Mutex
	jobs map[string]*jobRuns // by name
}

type jobRuns struct {
	byTrigger map[int64]*process
	running   *process
	lastStart time.Time
	lastCode  *program
}

func newJobLedger(w *world) workload {
	l := &jobLedger{world: w, jobs: map[string]*jobRuns{}}
	for _, version := range []string{oldVersion, newVersion} {
		for name := range w.programOf(version).jobs {
			l.jobs[name] = &jobRuns{byTrigger: map[int64]*process{}}
		}
	}
	return l
}

func (*jobLedger) planLines(string) string { return "" }

func (l *jobLedger) start(p *process) (err error) {
	if p.host.service != l.world.lastService() {
		return nil
	}
	for name, schedule := range l.world.programOf(p.version).jobs {
		run := func(ctx context.Context, trigger time.Time) error { return l.run(ctx, p, name, trigger) }
		err = errors.Join(err, cron.Add(p, name, schedule, run, job.WithClock(p.host.now)))
	}
	return err
}

func (l *jobLedger) run(ctx context.Context, p *process, name string, trigger time.Time) error {
	if p.ctx.Err() != nil {
		return p.ctx.Err()
	}
	l.recordStart(p, name, trigger)
	defer withLock(&l.mu, func() {
		if l.jobs[name].running == p {
			l.jobs[name].running = nil
		}
	})
	if status := p.work("job", nil); status != http.StatusOK {
		return errors.New(http.StatusText(status))
	}
	pause.For(ctx, jobDuration)
	return ctx.Err()
}

func (l *jobLedger) recordStart(p *process, name string, trigger time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	runs := l.jobs[name]
	if other := runs.byTrigger[trigger.Unix()]; other != nil {
		l.world.judge.breaks(oneRun, "%v and %v have run the job %s for %s", other, p, name, trigger.Format(time.TimeOnly))
	}
	const frozenAfter = 45 * time.Second // such a run ignores its context, and only the token stops its writes
	if other := runs.running; other != nil && other.ctx.Err() == nil && time.Since(runs.lastStart) < frozenAfter {
		l.world.judge.breaks(oneRun, "%v starts the job %s while %v runs it", p, name, other)
	}
	runs.byTrigger[trigger.Unix()] = p
	runs.running = p
	runs.lastStart = time.Now()
	runs.lastCode = l.world.programOf(p.version)
}

// judgeEnd checks that the final code runs each of its jobs.
func (l *jobLedger) judgeEnd() {
	final := l.world.finalProgram()
	l.mu.Lock()
	defer l.mu.Unlock()
	for name := range final.jobs {
		runs := l.jobs[name]
		if idle := time.Since(runs.lastStart); idle > maxJobIdleTime && runs.running == nil {
			l.world.judge.breaks(oneRun, "the job %s has not run for %v", name, idle)
		} else if runs.lastCode != final {
			l.world.judge.breaks(oneRun, "the final code has not taken over the job %s", name)
		}
	}
}
