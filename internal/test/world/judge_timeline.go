package world

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	// displayInterval is the time between two checks of the timeline. It is no divisor of the usual holds.
	displayInterval = 13 * time.Second
	// Users suffer if bad code has failed this part and number of the requests in each of the last intervals.
	sufferingPart, sufferingCount, sufferingIntervals = 0.25, 10, 3
)

// watchTimeline reads the board as the displays do, and compares its timeline with what really happens.
func (j *judge) watchTimeline() {
	w := j.world
	link := w.nacos.newLink("")
	defer link.kill()
	backend, err := nacos.Open(nacos.Config{Address: link.address(), Logger: slog.New(slog.DiscardHandler)})
	if j.checkSetup(err); err != nil {
		return
	}
	defer func() { _ = backend.Close(context.Background()) }()
	watcher := status.NewWatcher(store.New(backend, store.WithRetryTimeout(0)), channelName)
	var last, counts Result
	for badIntervals := 0; pause.For(w.traffic, displayInterval); last = counts {
		withLock(&j.mu, func() { counts = j.counts })
		failed := min(counts.Failed-last.Failed, counts.Harmed-last.Harmed)
		badIntervals++
		if failed < sufferingCount || float64(failed) < sufferingPart*float64(counts.Requests-last.Requests) {
			badIntervals = 0
		}
		if w.nacos.admission.isThrottling() { // the judge must not use up the requests of the story
			continue
		}
		b, err := watcher.Look(w.traffic)
		if err != nil || b.Timeline == nil || b.Release.State.Over() {
			continue
		}
		withLock(&j.mu, func() { j.counts.Timelines++ })
		j.checkShownShare(b)
		j.checkNextAction(b)
		areUsersHurt := badIntervals >= sufferingIntervals && j.isHarmGoingOn()
		if j.checkAdvice(b, areUsersHurt); areUsersHurt {
			j.checkNothingIsHealthy(b)
		}
	}
}

// isHarmGoingOn reports whether a request has just met harm, and no publish may have ended that a moment ago.
func (j *judge) isHarmGoingOn() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.lastHarm) < time.Second && time.Since(j.rulesSince) > 5*time.Second
}

// checkShownShare checks the traffic, and the percentage in the title of a step that is being held.
func (j *judge) checkShownShare(b *status.Board) {
	rules := j.world.rules.Load()
	t := b.Timeline
	present, ok := t.Present()
	if !ok {
		j.breaks(truthful, "a release that is %s has no present step", t.State)
	}
	if rules.Revision != b.Channel.Revision || j.world.record.Load().Revision != b.Release.Revision { // changed during the read
		return
	}
	hasShare := func(text string) bool {
		return slices.ContainsFunc(sdk.Colors[:], func(c sdk.Color) bool { return strings.Contains(text, " "+ramp.Percent(rules.Share, c)) })
	}
	title := present.Title.String()
	isHeld := strings.Contains(t.Until.String(), "the hold") && strings.Contains(title, "%")
	isChangedByHand := j.world.hasEvent("zero") || j.world.hasEvent("empty")
	if t.Share != rules.Share || !hasShare(t.Traffic.String()) || isHeld && !isChangedByHand && !hasShare(title) {
		j.breaks(truthful, "it shows %q and %q, but the share is %v", title, t.Traffic, rules.Share)
	}
}

// checkNextAction checks that each stop has an action which the release accepts.
func (j *judge) checkNextAction(b *status.Board) {
	status := b.Release.State.Status
	next := b.Timeline.Next.Command
	isStopped := needsPerson(status) || status == record.Paused
	hasInput := next != "" && next != "run"
	if repeated := repeatedInput(b.Release); next == "get" && repeated != "" {
		next = string(repeated)
	} else if next == "get" && status == record.Waiting { // the operator promotes after the doubt has ended
		next = string(record.Continue)
	}
	if (isStopped || hasInput) && !slices.Contains(b.Legal(), record.Input(next)) {
		j.breaks(helpful, "the next action is %q while the release is %s; it accepts %v", next, status, b.Legal())
	}
}

// checkNothingIsHealthy judges a timeline while users suffer. They may have suffered before the release too, and only
// the comparison of the colours shows rejections.
func (j *judge) checkNothingIsHealthy(b *status.Board) {
	t := b.Timeline
	bad := j.world.badCode.Load()
	if b.Release.Baseline("").Failed > sufferingPart/4 || bad != nil && bad.kind == "rejects" {
		return
	}
	clearsCode := strings.HasPrefix(t.Verdict.String(), "healthy") || b.Health != nil && b.Health.State == verdict.Healthy
	if t.Users.State == timeline.AsBefore || clearsCode && !j.world.hasOnlyBystanderTrouble() {
		j.breaks(truthful, "users suffer, but it shows %q and %q", t.Users.Text, t.Verdict)
	}
}

// readStoredRelease returns the release as the displays get it, with its plan.
func (w *world) readStoredRelease() (*record.Record, error) {
	documents := store.NewMemory()
	withLock(&w.nacos.mu, func() {
		for _, id := range []string{catalog.Release + channelName, catalog.Runners + channelName} {
			documents.Put(id, w.nacos.stored[key{sdk.Group, id}])
		}
	})
	return release.NewRunner(store.New(documents)).Get(w.ctx, channelName)
}

// nextAction returns the command that the displays advise for the stored release.
func (w *world) nextAction() record.Input {
	rec, err := w.readStoredRelease()
	if err != nil {
		return ""
	}
	next := record.Input(timeline.Of(rec, timeline.Input{}).Next.Command)
	if next == "get" { // the causes in this world end by themselves
		return repeatedInput(rec)
	}
	return next
}

// repeatedInput returns the last retry or rollback of a failed release, or "". If the displays advise to find the
// cause first, the operator repeats that input afterwards.
func repeatedInput(rec *record.Record) record.Input {
	for _, c := range slices.Backward(rec.Log) {
		if rec.State.Status == record.Failed && (c.Input == record.Retry || c.Input == record.Rollback) {
			return c.Input
		}
	}
	return ""
}
