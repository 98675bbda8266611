package gate

import (
	"cmp"
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
)

// simulatedRunner moves a simulated fleet as control/run does: the ramp "doubling", and then the full load. Its
// operator accepts every question.
type simulatedRunner struct {
	*fleetsim.Fleet
	simulateSecond  func()
	setShare        func(percent int)
	hold, verify    time.Duration // 0: as with "hold: auto"
	every           int           // seconds between two verdicts
	stopsAtQuestion bool

	monitor             Monitor
	retests             retest.Schedule
	accepted            []string
	health              *Health
	question            string
	isAborted, hasAsked bool
}

func (r *simulatedRunner) isStopped() bool { return r.isAborted || r.hasAsked && r.stopsAtQuestion }

// judgeNext advances to the next verdict.
func (r *simulatedRunner) judgeNext() {
	for range r.every {
		r.simulateSecond()
	}
	t := Trial{Channel: r.Channel, New: blue, Reports: r.Reports(), Now: r.Now, Accepted: r.accepted}
	r.health = r.monitor.Judge(context.Background(), t, nil, func(context.Context, string) (string, error) { return "", nil })
	if r.isAborted = r.health.State == Worse; r.health.State == Different {
		r.ask()
	}
}

func (r *simulatedRunner) ask() {
	for _, f := range r.health.Findings {
		r.hasAsked, r.accepted, r.question = true, append(r.accepted, f.Name), r.health.String()
	}
}

// watchWhile responds to the verdicts while a condition holds.
func (r *simulatedRunner) watchWhile(condition func(elapsed time.Duration) bool) {
	for began := r.Now; !r.isStopped() && condition(r.Now.Sub(began)); {
		r.judgeNext()
		switch percent := r.health.RetestPercent; r.retests.Decide(percent, r.Now) {
		case retest.Ask:
			r.ask()
		case retest.Begin:
			r.setShare(100 - percent)
			for at := r.Now; !r.isStopped() && !retest.IsOver(at, r.health.ReportedUntil, len(r.health.Findings) > 0); {
				r.judgeNext()
			}
			r.setShare(100)
			r.retests.RecordEnd(percent, r.Now)
		}
	}
}

func (r *simulatedRunner) release() {
	for percent := 1; percent <= 128 && !r.isStopped(); percent *= 2 {
		least, longest := cmp.Or(r.hold, plan.AutoHold), cmp.Or(r.hold, plan.AutoMaxHold)
		if percent > 100 {
			least, longest = cmp.Or(r.verify, time.Minute), 0
		}
		r.setShare(min(percent, 100))
		r.watchWhile(func(held time.Duration) bool { return held < least || held < longest && !r.health.IsStepCleared })
		end := r.Now
		r.watchWhile(func(waited time.Duration) bool {
			if waited >= retest.MaxSuspicion {
				r.ask()
			}
			return len(r.health.Findings) > 0 || r.health.ReportedUntil.Before(r.retests.MustCover(end, least))
		})
	}
}
