package world

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// measuringTime is how long processes need until plan knows their traffic.
const measuringTime = 2 * time.Minute

var advisedCommand = regexp.MustCompile(`status/\d+: next: bluegreen (\w+) `)

// followAdvice is the operator of [Story.FollowsAdvice]. The person types plan and apply, then status at each stop and
// after each suspicion, then whatever status advises, and report at the end.
func (w *world) followAdvice() {
	time.Sleep(time.Until(w.appliedAt))
	file := w.writePlan(newVersion)
	w.command("plan", file)
	w.startCommand("apply", file)
	w.reach("start")
	ctx, stop := context.WithCancel(w.ctx)
	var colleague sync.WaitGroup
	defer colleague.Wait()
	defer stop()
	colleague.Go(func() { w.readDisplays(ctx) })
	suspicions := 0
	for lastRead := time.Now(); w.elapsed() < releaseLimit; time.Sleep(time.Second) {
		rec := w.record.Load()
		isDue := time.Since(rec.Since) >= reactionTime && time.Since(lastRead) >= reactionTime && w.operator.absences.Load() == 0
		switch told := strings.Count(w.journalText(), "has a suspicion"); {
		case told > suspicions:
			suspicions = told
			time.Sleep(lease.HeartbeatInterval + time.Second) // the next heartbeat has the suspicion
			w.command("status", channelName)
		case isDue && rec.State.Over():
			w.command("report", channelName)
			return
		case isDue && needsPerson(rec.State.Status):
			w.typeAdvice()
			lastRead = time.Now()
		}
	}
	w.judge.breaks(stuck, "%s after %v", w.record.Load().State.StatusText(), releaseLimit)
}

// typeAdvice reads status and the panel, and then runs the command that status advises.
// A person with a pending fix waits for that instead.
func (w *world) typeAdvice() {
	known := len(w.journalText())
	w.command("status", channelName)
	w.readPanel(w.ctx)
	advice := advisedCommand.FindStringSubmatch(w.journalText()[known:])
	awaitsFix := !w.operator.hasReplaced.Load() && slices.ContainsFunc(w.Events, func(e Event) bool { return e.Kind == "hotfix" })
	switch {
	case advice == nil, advice[1] == "get", awaitsFix: // status has shown all that the person could act on
	case record.Input(advice[1]) == record.Rollback:
		w.rollBack()
	default:
		w.command(advice[1], channelName)
	}
}

func (w *world) journalText() (text string) {
	withLock(&w.journal.mu, func() { text = w.journal.text.String() })
	return text
}
