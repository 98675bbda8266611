package world

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// exportTime is how much longer the slow route of order takes, in all versions.
const exportTime = time.Second

// outsideKinds lists the events that change what users meet, although code, hosts and Nacos stay as they are.
var outsideKinds = []string{"database", "rush", "exports"}

// phaseMoments has a moment in each phase of a release.
var phaseMoments = []string{"start", "load-test", "deploy-blue", "share-blue", "drain-green", "deploy-green", "share-green", "last-watch"}

// Phases returns a value of [Event.At] for each phase of a release with holds of 15 s or more, in their order.
func Phases() []string { return slices.Clone(phaseMoments) }

// outside is the state of the events in [outsideKinds]. Each value is a percentage.
type outside struct {
	databaseErrors atomic.Int64 // of the calls of the last service
	rush           atomic.Int64 // of the usual requests, in addition to them
}

// addPercent adds the target of an event to a value while the event lasts.
func (w *world) addPercent(value *atomic.Int64, e Event) {
	percent := w.percentOf(e)
	value.Add(percent)
	pause.For(w.ctx, e.For)
	value.Add(-percent)
}

func (w *world) percentOf(e Event) int64 {
	percent, err := strconv.ParseInt(e.Target, 10, 64)
	w.judge.checkSetup(err)
	return percent
}

// userRate returns the present requests a second of the users.
func (w *world) userRate() float64 {
	rate := w.Rate
	if w.RateAt != nil {
		rate = w.RateAt(w.elapsed())
	}
	return rate * (1 + float64(w.outside.rush.Load())/100)
}

// sendExports is a batch caller of the slow route. The target is its rate, as a percentage of [Story.Rate].
func (w *world) sendExports(e Event) {
	ctx, cancel := context.WithTimeout(w.traffic, e.For)
	defer cancel()
	rate := w.Rate * float64(w.percentOf(e)) / 100
	w.sendRequests(ctx, func() float64 { return rate }, true)
}

// drawOutside adds a rush or a batch of exports to some stories with good code.
func (s *Story) drawOutside(r *rand.Rand) {
	if r.IntN(6) > 0 || s.hasEvent("bad") {
		return
	}
	s.Events = append(s.Events, Event{
		Kind: oneOf(r, "rush", "exports"), Target: oneOf(r, "50", "150", "200"), For: oneOf[time.Duration](r, 10, 30, 90, 120) * time.Second,
		At: oneOf(r, phaseMoments...), Delay: time.Duration(r.IntN(15000)) * ms,
	})
}

// drawCause gives some stories one cause of harm in place of their events, so that the judge knows the right answer.
func (s *Story) drawCause(r *rand.Rand) {
	const rate = 6 // enough for a baseline
	if r.IntN(8) > 0 || s.Differs != "" || s.Guarded != "" {
		return
	}
	e := Event{
		Kind: oneOf(r, "database", "rush", "exports", "bad"), For: time.Duration(10+r.IntN(111)) * time.Second,
		At: oneOf(r, phaseMoments...), Delay: time.Duration(r.IntN(15000)) * ms,
	}
	s.Rate = rate
	s.Ramp = "short"
	s.Capacity = 0
	s.Unattended = true
	switch e.Kind {
	case "database":
		e.Target = oneOf(r, "30", "100")
	case "rush":
		e.Target = "150"
		s.Processes = 1
		s.Capacity = spareCapacity * rate
	case "exports":
		e.Target = "200"
	case "bad":
		e.Target = oneOf(r, s.services()...) + "-" + oneOf(r, "fails", "flaky", "slow", "hangs", "crashes", "chokes")
		e.For = 0
	}
	s.Events = []Event{e}
}
