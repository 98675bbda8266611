package world

import (
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The named values of [Event.At]. A good release passes forwardMoments in their order.
var (
	forwardMoments = []string{
		"start", "drain-blue", "out-blue", "deploy-blue", "open-blue", "share-blue",
		"drain-green", "out-green", "deploy-green", "open-green", "share-green", "completed",
	}
	otherMoments = []string{
		"restore-blue", "restore-green", "idle", "holding", "waiting", "paused", "failed", "aborting", "aborted", "given-up",
		"load-test", "last-watch", "serve-" + newVersion, "serve-" + fixVersion, "replace", "accept-fix",
		"trial", "returned", "job-end",
	}
)

// schedule starts the events of a story at their moments.
type schedule struct {
	publishes     atomic.Int64
	pendingEvents atomic.Int64 // whose moment has come, and that have not ended

	mu      sync.Mutex
	moments map[string]time.Duration
}

// reach starts the events of a moment, unless it has come before.
func (w *world) reach(moment string) {
	w.schedule.mu.Lock()
	defer w.schedule.mu.Unlock()
	if _, isPast := w.schedule.moments[moment]; isPast {
		return
	}
	w.schedule.moments[moment] = w.elapsed()
	for _, e := range w.Events {
		if e.At != moment {
			continue
		}
		w.schedule.pendingEvents.Add(1)
		w.tasks.Go(func() {
			defer w.schedule.pendingEvents.Add(-1)
			if pause.For(w.ctx, e.Delay) {
				w.happen(e)
			}
		})
	}
}

func (w *world) hasReached(moment string) bool {
	w.schedule.mu.Lock()
	defer w.schedule.mu.Unlock()
	_, isPast := w.schedule.moments[moment]
	return isPast
}

// onPublish follows the release. Nacos calls it under its lock.
func (w *world) onPublish(dataID, content string) {
	if w.office != nil {
		w.office.onPublish(dataID, content)
		return
	}
	switch dataID {
	case catalog.Release + channelName:
		rec, err := record.Parse(channelName, content)
		if w.judge.checkSetup(err); err != nil {
			return
		}
		if before := w.record.Swap(rec); len(rec.Log) > 0 && rec.Log[len(rec.Log)-1].Revision > before.Revision {
			change := rec.Log[len(rec.Log)-1]
			w.logf("RELEASE %d: %v", rec.Revision, change)
			w.onOutput([]byte(change.Health.String()))
			w.judge.onChange(rec, change)
		}
		w.reach(string(rec.State.Status))
		if rec.Replaces != nil && rec.State.Status == record.Waiting {
			w.reach("accept-fix")
		}
	case sdk.ChannelDataID(channelName):
		ch, err := sdk.ParseChannel(content)
		if w.judge.checkSetup(err); err != nil {
			return
		}
		w.logf("RULES %d: %s, blue %d %s, green %d %s", ch.Revision, ch.State, ch.Share.Blue, ch.Stage.Blue, ch.Share.Green, ch.Stage.Green)
		before := w.rules.Swap(ch)
		if w.judge.onRules(before, ch); w.elapsed() < 0 {
			return
		}
		w.reachMomentsOfRules(before, ch)
	default:
		w.followOtherTeam(dataID, content)
		return
	}
	w.reach(strconv.FormatInt(w.schedule.publishes.Add(1), 10))
}

func (w *world) reachMomentsOfRules(before, now *sdk.Channel) {
	if !now.IsActive() {
		w.reach("idle")
	}
	if now.Share.Green > now.Share.Blue {
		w.reach("load-test")
	}
	if now.Share.Green == now.Share.Blue && w.hasReached("open-green") {
		w.reach("last-watch")
	}
	if rec := w.record.Load(); w.judge.isUnaskedRollback(rec) && rec.State.ReturnsFirstColor() && now.Share.Of(rec.First()) > 0 {
		w.reach("trial")
		if now.Share.Blue == now.Share.Green {
			w.reach("returned")
		}
	}
	for _, color := range sdk.Colors {
		if now.Share.Of(color) == 0 {
			w.reach("drain-" + color.String())
		} else if before.Share.Of(color) == 0 {
			w.reach("share-" + color.String())
		}
		if now.StageOf(color) == sdk.Out {
			w.reach("out-" + color.String())
		} else if before.StageOf(color) == sdk.Out {
			w.reach("open-" + color.String())
		}
	}
}
