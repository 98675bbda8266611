package world

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// These kinds of bad code leave few failures in its own reports, or none.
var (
	// undoneKinds stop work. Code that stalls hangs in messages and tasks, code that blocks fails one queue of the
	// feed, code that starves gets nothing from that queue, and code that dies crashes and does not start again.
	undoneKinds = []string{"stalls", "blocks", "starves", "dies"}
	// faintKinds fail 5 % of the work, or half of it for 20 s of each minute.
	faintKinds = []string{"ails", "flaps"}
)

const (
	untoldWork       = "undone work not announced"
	missedUndoneWork = "completed with undone work"
	missedFaintFault = "completed with a faint fault"

	// tellingLimit is how long work may stay undone before people are told.
	tellingLimit = time.Minute
	// blindTime is the time before the end of a release that its reports and its last publishes take.
	blindTime = 25 * time.Second
)

// backlog is a workload whose work can wait.
type backlog interface {
	// oldestWait returns the age of the oldest work that was sent and is not done.
	oldestWait() time.Duration
}

// hasOnlyCodeThat reports whether code of one of the kinds is the only cause of harm in a release with a baseline.
func (s *Story) hasOnlyCodeThat(kinds []string) bool {
	if !s.isSound() || !s.hasHolds() || len(s.Events) != 1 || s.Feed == feedBacklog {
		return false
	}
	return s.Events[0].Kind == "bad" && slices.Contains(kinds, parseBadCode(s.Events[0].Target).kind)
}

// undoneFor returns how long a message or a task has waited, or no request has succeeded.
func (j *judge) undoneFor() (longest time.Duration) {
	withLock(&j.mu, func() { longest = time.Since(j.lastSuccess) })
	for _, work := range j.world.workloads {
		if b, canWait := work.(backlog); canWait {
			longest = max(longest, b.oldestWait())
		}
	}
	return longest
}

// watchUndoneWork checks that a release stops or tells people soon after work has stopped.
func (j *judge) watchUndoneWork() {
	w := j.world
	for w.hasOnlyCodeThat(undoneKinds) && pause.For(w.traffic, time.Second) {
		undoneFor, status := j.undoneFor(), w.record.Load().State.Status
		if status == record.Completed {
			return
		}
		withLock(&j.mu, func() {
			if j.counts.StoppedBy != ByNobody {
				return
			}
			if j.counts.Untold = max(j.counts.Untold, undoneFor); undoneFor > tellingLimit {
				j.breaks(untoldWork, "work has waited for %v", undoneFor)
			}
		})
	}
}

func (j *judge) checkWorkAtCompletion() {
	w := j.world
	if w.hasOnlyCodeThat(undoneKinds) && j.undoneFor() > blindTime {
		j.breaks(missedUndoneWork, "work has waited for %v", j.undoneFor())
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if first := j.counts.FirstHarm; w.hasOnlyCodeThat(faintKinds) && first > 0 && w.elapsed()-first > blindTime {
		j.note(missedFaintFault, "%d requests have met bad code", j.counts.Harmed)
	}
}

// drawUndoneWork replaces some stories with one in which work waits, for a good or a bad reason.
func (s *Story) drawUndoneWork(r *rand.Rand) {
	if r.IntN(12) > 0 {
		return
	}
	e := Event{Kind: "bad", At: oneOf(r, phaseMoments...), Delay: time.Duration(r.IntN(15000)) * ms}
	drawn := *s
	*s = defaultStory()
	s.Services, s.Processes, s.Protocol = drawn.Services, drawn.Processes, drawn.Protocol
	s.Rate, s.Feed, s.Unattended = 6, feedSteady, true
	e.Target = s.lastService() + "-" + oneOf(r, slices.Concat(undoneKinds, faintKinds)...)
	if r.IntN(3) == 0 {
		s.Feed = oneOf(r, feedSteady, feedBacklog)
		e.Kind, e.Target, e.For = "burst", "", oneOf[time.Duration](r, 10, 40, 120)*time.Second
	}
	s.Events = []Event{e}
}
