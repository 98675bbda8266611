package world

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// zoneReactionTime is how long callers may need to leave a failing colour that Nacos has dropped.
	zoneReactionTime = 10 * time.Second
	// zoneWindow is the time over which the judge counts the requests in a fault of a zone.
	zoneWindow = 20 * time.Second
)

// failZone takes Nacos and the database from the hosts of a colour, such as green, or of one of its services, such as
// stock-green. Their processes fail all work, and no new one starts.
func (w *world) failZone(e Event) {
	var faults sync.WaitGroup
	for _, h := range w.fleet.find("") {
		if !strings.HasSuffix(h.String(), e.Target) {
			continue
		}
		h.disturb()
		h.wasCut.Store(true)
		faults.Go(func() { w.raiseFor(&h.startBlockers, e.For) })
		faults.Go(func() { w.raiseFor(&h.zoneFaults, e.For) })
		if p := h.process.Load(); p != nil {
			faults.Go(func() { p.link.cut(e.For) })
		}
	}
	faults.Go(func() { w.judge.watchZone(e) })
	faults.Wait()
}

// drawZone replaces a few stories with one in which a zone fails in some phase.
func (s *Story) drawZone(r *rand.Rand) {
	if r.IntN(50) > 0 {
		return
	}
	protocol := s.Protocol
	*s = defaultStory()
	s.Processes, s.Rate, s.Protocol = 1, 6, protocol
	s.Events = []Event{{
		Kind: "zone", Target: oneOf(r, "blue", "green", "stock-blue", "stock-green"), For: 2 * time.Minute,
		At: oneOf(r, phaseMoments...), Delay: time.Duration(r.IntN(15000)) * ms,
	}}
}

// zoneColor returns the colour in the target of a zone fault, or Neutral.
func zoneColor(target string) sdk.Color {
	color, _ := sdk.ParseColor(target[strings.LastIndex(target, "-")+1:])
	return color
}

// watchZone checks that users are served during a zone fault, for as long as the other colour can serve them. An entry
// inside the zone keeps the requests that the balancer sends to it.
func (j *judge) watchZone(e Event) {
	w, end := j.world, time.Now().Add(e.For)
	hasOtherFault := slices.ContainsFunc(w.Events, func(other Event) bool { return other != e && other.Kind != "get" && other.Kind != "abort" })
	hasEntryInZone := w.Entry == entryInside && strings.HasSuffix(group{allServices[0], zoneColor(e.Target)}.String(), e.Target)
	if hasOtherFault || hasEntryInZone || !w.isSound() || !pause.For(w.ctx, min(e.For, cutDetectionTime+zoneReactionTime)) {
		return
	}
	counts := func() (requests, failed int) {
		withLock(&j.mu, func() { requests, failed = j.counts.Requests, j.counts.Failed })
		return requests, failed
	}
	for time.Until(end) > zoneWindow {
		couldServe := w.isServing(zoneColor(e.Target).Other())
		requestsBefore, failedBefore := counts()
		if !pause.For(w.ctx, zoneWindow) {
			return
		}
		requests, failed := counts()
		requests, failed = requests-requestsBefore, failed-failedBefore
		w.logf("ZONE: %d of %d requests have failed", failed, requests)
		if couldServe && w.isServing(zoneColor(e.Target).Other()) && 10*failed > requests {
			j.breaks(stayedInZone, "%d of %d requests have failed in %v", failed, requests, zoneWindow)
		}
	}
}

// isServing reports whether the rules enable a colour, and all its hosts run a process.
func (w *world) isServing(color sdk.Color) bool {
	isStopped := func(h *host) bool { return h.color == color && !h.process.Load().isServing() }
	return w.rules.Load().StageOf(color) != sdk.Out && !slices.ContainsFunc(w.fleet.find(""), isStopped)
}
