package world

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
)

// The values of [Story.Gate].
const (
	gateBeforeLock  = "before-lock" // as the manual says
	gateBehindLock  = "behind-lock" // blue is faster, and so gets the lock also while its gate is closed
	gateWithoutLock = "no-lock"     // each process has a ticker with its own phase
)

const gatedJobInterval = 2 * time.Second

// gatedJob is a job of the last service that another scheduler starts through a [job.Gate].
type gatedJob struct {
	world *world

	mu     sync.Mutex
	hasRun map[int64]bool // by trigger time; an entry is the lock
}

func (*gatedJob) planLines(string) string { return "" }

func (g *gatedJob) start(p *process) error {
	if p.host.service != g.world.lastService() {
		return nil
	}
	gate, delay := job.NewGate(p.Tracer(), "bill"), time.Duration(p.host.color)*ms
	if g.world.Gate == gateWithoutLock {
		delay = g.world.random.between(0, gatedJobInterval*9/10)
	}
	g.world.tasks.Go(func() {
		for {
			trigger := time.Now().Truncate(gatedJobInterval).Add(gatedJobInterval)
			if !pause.For(p.ctx, time.Until(trigger)+delay) {
				return
			}
			g.trigger(p, gate, trigger.Unix())
		}
	})
	return nil
}

func (g *gatedJob) trigger(p *process, gate *job.Gate, at int64) {
	if g.world.Gate == gateBehindLock && !g.lock(at) {
		return
	}
	gate.Func(func(context.Context) error {
		if g.world.Gate != gateBeforeLock || g.lock(at) {
			withLock(&g.mu, func() { g.hasRun[at] = true })
			p.work("job", nil)
		}
		return nil
	})()
}

func (g *gatedJob) lock(at int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	hasRun, isTaken := g.hasRun[at]
	g.hasRun[at] = hasRun
	return !isTaken
}

// judgeEnd checks that a release without faults has lost no run of a job that follows the manual.
func (g *gatedJob) judgeEnd() {
	if g.world.Gate == gateBehindLock || g.world.judge.hasSeenFault.Load() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for at := g.world.appliedAt.Truncate(gatedJobInterval); time.Since(at) > gatedJobInterval; at = at.Add(gatedJobInterval) {
		if !g.hasRun[at.Unix()] {
			g.world.judge.breaks(oneRun, "no process has run the job bill for %s", at.Format(time.TimeOnly))
			return
		}
	}
}
