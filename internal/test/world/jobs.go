package world

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
)

const (
	jobSchedule = "*/20 * * * * *"
	jobInterval = 20 * time.Second
	jobDuration = 4 * time.Second
)

// jobLedger has the runs of a timed job of the last service.
type jobLedger struct {
	world *world

	mu        sync.Mutex
	byTrigger map[int64]*process
	running   *process
	lastStart time.Time
}

func newJobLedger(w *world) workload { return &jobLedger{world: w, byTrigger: map[int64]*process{}} }

func (*jobLedger) planLines(string) string { return "jobs: {ramp: true}" }

func (l *jobLedger) start(p *process) error {
	if p.host.service != l.world.lastService() {
		return nil
	}
	return cron.Add(p, "reprice", jobSchedule, func(ctx context.Context, trigger time.Time) error {
		if p.ctx.Err() != nil {
			return p.ctx.Err()
		}
		l.recordStart(p, trigger)
		defer withLock(&l.mu, func() {
			if l.running == p {
				l.running = nil
			}
		})
		if status := p.work("job", nil); status != http.StatusOK {
			return errors.New(http.StatusText(status))
		}
		pause.For(ctx, jobDuration)
		return ctx.Err()
	}, job.WithClock(p.host.now))
}

func (l *jobLedger) recordStart(p *process, trigger time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other := l.byTrigger[trigger.Unix()]; other != nil {
		l.world.judge.breaks(oneRun, "%v and %v have run the job for %s", other, p, trigger.Format(time.TimeOnly))
	}
	const frozenAfter = 45 * time.Second // such a run ignores its context, and only the token stops its writes
	if other := l.running; other != nil && other.ctx.Err() == nil && time.Since(l.lastStart) < frozenAfter {
		l.world.judge.breaks(oneRun, "%v starts the job while %v runs it", p, other)
	}
	l.byTrigger[trigger.Unix()], l.running, l.lastStart = p, p, time.Now()
}

func (l *jobLedger) judgeEnd() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if idle := time.Since(l.lastStart); idle > 6*jobInterval && l.running == nil {
		l.world.judge.breaks(oneRun, "the job has not run for %v", idle)
	}
}
