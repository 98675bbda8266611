package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// operation is one operation on one channel. Only one goroutine may use it.
type operation struct {
	*Store
	doc               Doc
	roster            *roster
	forcedWaits       []string // waits that ended by force
	unusedServices    []string // services that need no process in this operation
	documentCheckedAt time.Time
	zeroAt            time.Time                     // when the second zero round ended; the zero value: it has not
	countsAtZero      map[string]certificate.Counts // the start counters at that time
	progressAt        time.Time                     // when the last progress event was sent
}

// decidedOn returns an error if the document is not the one of [WithDecidedOn].
func (s *Store) decidedOn(doc Doc) error {
	if at := s.cfg.decided; at != 0 && at != doc.Revision {
		return fmt.Errorf("channel %s: revision %d by %s (%s) came after revision %d: %w",
			doc.Name, doc.Revision, doc.Publish.By, doc.Publish.Note, at, sdk.ErrConflict)
	}
	return nil
}

// beginOperation reads the channel's document and its roster, and returns a new operation.
func (s *Store) beginOperation(ctx context.Context, channel string) (*operation, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	if err := s.decidedOn(doc); err != nil {
		return nil, err
	}
	if doc.Index, err = s.recordRevision(ctx, channel, doc.Revision); err != nil {
		s.emit(Warned{channel, err.Error()}) // an abort must continue without the index
	}
	s.shared.mu.Lock()
	r := s.shared.rosters[channel]
	if r == nil {
		r = newRoster()
		s.shared.rosters[channel] = r
	}
	s.shared.mu.Unlock()
	kept, err := s.rosterOf(ctx, doc)
	if err != nil {
		s.emit(Warned{channel, err.Error()}) // an abort must continue without the stored roster, too
	}
	op := &operation{Store: s, doc: doc, roster: r}
	op.withRoster(func(ro *roster) {
		ro.merge(kept, true)
		if kept != nil && ro.began == kept.Began {
			ro.saved = kept
		}
	})
	return op, nil
}

// observe updates the roster from the current reports. Then it calls f under the store's lock. It
// returns the blockers that f finds and the number of reports.
func (r *operation) observe(ctx context.Context, f func(*roster) []Hold) (holds []Hold, processes int) {
	reports, err := r.backend.Agents(ctx)
	var said []string
	if err == nil {
		var gone []string
		r.withRoster(func(ro *roster) { gone = ro.disappeared(reports) })
		said = r.readGoodbyes(ctx, gone)
	}
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()
	if err == nil || len(reports) > 0 {
		r.roster.Observe(time.Now(), reports)
	}
	r.roster.MarkLeaving(said)
	if err == nil {
		r.applyDeadOptions(r.roster)
	}
	r.roster.excuseDeclaredDead(r.cfg.dead)
	if f != nil {
		holds = f(r.roster)
	}
	if err != nil {
		holds = append(holds, Hold{Kind: Unreadable, Detail: err.Error()})
	}
	return holds, len(reports)
}

// withRoster calls f with the roster under the store's lock.
func (r *operation) withRoster(f func(*roster)) {
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()
	f(r.roster)
}

// unconverged returns the blockers of the condition that all expected processes follow the
// document.
func (r *operation) unconverged(ro *roster) []Hold {
	return holdsOf(ro.Unconverged(r.doc.followed(), r.need))
}

// await waits until cond returns no blockers. It ends early if the limit is exceeded (unless
// forced), if another author replaces the document, or if the context ends.
func (r *operation) await(ctx context.Context, what string, limit time.Duration, cond func(*roster) []Hold) error {
	began, said := time.Now(), ""
	fail := func(holds []Hold, cause error) error {
		return &WaitError{Channel: r.doc.Name, What: what, Revision: r.doc.Revision, After: time.Since(began), Holds: holds, Cause: cause}
	}
	for {
		asked := time.Now()
		holds, n := r.observe(ctx, cond)
		looked := time.Since(asked)
		r.trySaveRoster(ctx, len(holds) == 0)
		if len(holds) == 0 {
			r.emit(Passed{Channel: r.doc.Name, Revision: r.doc.Revision, What: what, Took: time.Since(began), Processes: n})
			return nil
		}
		if text := holdText(holds); text != said {
			said, r.progressAt = text, time.Now()
			r.emit(Waiting{r.doc.Name, r.doc.Revision, what, holds})
		}
		r.emitProgress(what, began, limit, holds)
		if err := context.Cause(ctx); err != nil {
			return fail(holds, err)
		}
		if err := r.checkNotReplaced(ctx); err != nil {
			return fail(holds, err)
		}
		if time.Since(began) >= limit {
			if !r.cfg.force {
				return fail(holds, nil)
			}
			r.forcedWaits = append(r.forcedWaits, fmt.Sprintf("%s at revision %d: %s", what, r.doc.Revision, summarizeHolds(holds)))
			r.emit(Passed{Channel: r.doc.Name, Revision: r.doc.Revision, What: what, Took: time.Since(began), Processes: n, Forced: holds})
			return nil
		}
		if err := pause(ctx, r.pollInterval(time.Since(began), looked)); err != nil {
			return fail(holds, err)
		}
	}
}

const (
	minPollInterval = 20 * time.Millisecond // shortest interval between two reads of the reports
	pollShare       = 4                     // reads take at most 1/pollShare of the time; a wait may last longer by the same part
)

// pollInterval returns the interval until the next read of the reports. after is the duration of
// the wait so far, looked that of the last read. The interval is short at first, and never longer
// than [WithPoll] allows.
func (r *operation) pollInterval(after, looked time.Duration) time.Duration {
	return min(r.cfg.poll, max(minPollInterval, after/pollShare, looked*pollShare))
}

func holdText(holds []Hold) string {
	var b strings.Builder
	for _, h := range holds {
		b.WriteString(h.String())
		b.WriteByte('\n')
	}
	return b.String()
}

// checkNotReplaced returns an error if another author has replaced the document, because the wait
// would then prove nothing. It reads the document at most once a second.
func (r *operation) checkNotReplaced(ctx context.Context) error {
	if time.Since(r.documentCheckedAt) < time.Second {
		return nil
	}
	r.documentCheckedAt = time.Now()
	text, err := r.backend.Load(ctx, sdk.ChannelDataID(r.doc.Name))
	if err != nil || text == r.doc.Text {
		return nil // an operation that needs the backend reports that it is unreachable
	}
	by := ""
	if ch, err := sdk.ParseChannel(text); err == nil {
		if ch.Revision < r.doc.Revision {
			return nil // an older document: this member of the backend's cluster lags behind
		}
		by = fmt.Sprintf(" by %s at revision %d (%s)", ch.Publish.By, ch.Revision, ch.Publish.Note)
	}
	return fmt.Errorf("the document was replaced%s: %w", by, sdk.ErrConflict)
}

// awaitConverged waits until all expected processes have converged, within the store's limit.
func (r *operation) awaitConverged(ctx context.Context) error {
	return r.await(ctx, "converged", r.cfg.timeout, r.unconverged)
}

// proof collects the evidence that [Check] needs for the publish of next. It reads only the parts
// that next needs.
func (r *operation) proof(ctx context.Context, next *sdk.Channel) (p Proof, err error) {
	p.Forced = r.cfg.force
	if next.IsActive() && !r.doc.IsActive() {
		if p.Claimed, err = r.ownsServices(ctx, next); err != nil {
			return p, err
		}
	}
	var entries []Entry
	for _, c := range sdk.Colors {
		if !fleet.Serves(r.doc.Channel, c) || fleet.Serves(next, c) {
			continue
		}
		if entries == nil {
			if entries, err = r.History(ctx, r.doc.Name); err != nil {
				r.emit(Warned{r.doc.Name, err.Error()})
			}
		}
		p.Serving = p.Serving.With(c.Other(), r.servingProof(entries, c.Other()))
	}
	return p, nil
}

// servingProof returns a revision at which all processes of the colour have converged, if the
// colour has been in since then. Otherwise it returns 0.
func (r *operation) servingProof(entries []Entry, color sdk.Color) int64 {
	since, at := servingSince(entries, r.doc, color), int64(0)
	r.withRoster(func(ro *roster) { at = ro.ConvergedAt(r.doc.Channel, color) })
	if since == 0 || at < since {
		return 0
	}
	return min(at, r.doc.Revision)
}

// publish publishes the next document with the store's fence, if the rules allow it.
func (r *operation) publish(ctx context.Context, next *sdk.Channel, stepErr error, note string) error {
	if stepErr != nil {
		return stepErr
	}
	if err := r.setFence(next); err != nil {
		return err
	}
	return r.publishKeepingFence(ctx, next, note)
}

// publishKeepingFence publishes a change that does not fence off the process that runs the release.
func (r *operation) publishKeepingFence(ctx context.Context, next *sdk.Channel, note string) error {
	proof, err := r.proof(ctx, next)
	if err != nil {
		return err
	}
	if err := Check(r.doc.Channel, next, proof); err != nil {
		return err
	}
	doc, err := r.publishChannel(ctx, next, r.doc.Text, note)
	if doc.Channel != nil {
		r.doc = doc
	}
	return r.nameConflict(ctx, r.doc.Name, err)
}

// setFence sets the fence of the next document. It returns an error if the current document has a
// higher fence than this runner.
func (r *operation) setFence(next *sdk.Channel) error {
	switch now := r.doc.Release.Fence; {
	case r.cfg.fence == 0 && now > 0:
		next.Release.Fence, next.Release.ByHand = now+1, true
	case now > r.cfg.fence:
		return fmt.Errorf("channel %s: revision %d by %s has fence %d, this runner %d: %w",
			r.doc.Name, r.doc.Revision, r.doc.Publish.By, now, r.cfg.fence, ErrFenced)
	default:
		next.Release.Fence, next.Release.ByHand = r.cfg.fence, false
	}
	return nil
}

// waitFor waits for d. It emits events, but checks no condition.
func (r *operation) waitFor(ctx context.Context, what string, d time.Duration) error {
	if d <= 0 {
		return nil
	}
	r.emit(Settling{r.doc.Name, what, d})
	r.progressAt = time.Now()
	for began := time.Now(); time.Since(began) < d; r.emitProgress(what, began, d, nil) {
		left := d - time.Since(began)
		if r.cfg.progress > 0 {
			left = min(left, r.cfg.progress)
		}
		if err := pause(ctx, left); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// emitProgress emits a [Progress] event if the interval of [WithProgress] has passed.
func (r *operation) emitProgress(what string, began time.Time, limit time.Duration, holds []Hold) {
	if r.cfg.progress > 0 && time.Since(r.progressAt) >= r.cfg.progress {
		r.progressAt = time.Now()
		r.emit(Progress{r.doc.Name, what, time.Since(began), limit, holds})
	}
}

// probe makes every process send a new report, and waits for the reports.
func (r *operation) probe(ctx context.Context, why string) error {
	next, err := Probe(r.doc.Channel)
	if err := r.publish(ctx, next, err, "probe: "+why); err != nil {
		return err
	}
	return r.awaitConverged(ctx)
}

func anyProcess(sdk.Identity) bool { return true }

// zeroRounds waits until two rounds of new reports show no work of the colour in flight, and no
// work has started between them. The time of [WithSettle] passes between the rounds.
func (r *operation) zeroRounds(ctx context.Context, color sdk.Color, limit time.Duration) error {
	began := time.Now()
	name := r.doc.Name
	for {
		if err := r.awaitNoneInFlight(ctx, color, limit-time.Since(began)); err != nil {
			return err
		}
		var before map[string]certificate.Counts
		r.withRoster(func(ro *roster) { before = certificate.Count(ro.Roster, name, color, anyProcess) })
		if err := r.waitFor(ctx, "between the zero rounds", r.cfg.settle); err != nil {
			return err
		}
		if err := r.probe(ctx, "second zero round of "+color.String()); err != nil {
			return err
		}
		var moved []Hold
		r.withRoster(func(ro *roster) {
			moved = append(holdsOf(ro.InFlight(name, color)), holdsOf(certificate.StartedSince(ro.Roster, name, color, before, anyProcess))...)
		})
		if len(moved) == 0 {
			r.zeroAt, r.countsAtZero = time.Now(), before
		}
		if len(moved) == 0 || len(r.forcedWaits) > 0 {
			return nil
		}
		r.emit(Restarted{name, "zero rounds of " + color.String(), moved})
		if time.Since(began) >= limit && !r.cfg.force {
			return &WaitError{Channel: name, What: color.String() + " to go silent", Revision: r.doc.Revision, After: time.Since(began), Holds: moved}
		}
	}
}

// refreshInterval is the longest time that silent waits for a busy process before it asks all
// processes for new reports. A process reports only its first changes within a revision by
// itself.
const refreshInterval = 15 * time.Second

// awaitNoneInFlight waits until no process has work of the colour in flight. It asks for new
// reports when the current ones may be outdated.
func (r *operation) awaitNoneInFlight(ctx context.Context, color sdk.Color, limit time.Duration) error {
	began := time.Now()
	for {
		slice := min(refreshInterval, limit-time.Since(began))
		last := slice >= limit-time.Since(began)
		sub := *r
		if !last {
			cfg := *r.Store
			cfg.cfg.force = false
			sub.Store = &cfg
		}
		err := sub.await(ctx, color.String()+" silent", slice, func(ro *roster) []Hold {
			return append(holdsOf(ro.Unconverged(r.doc.followed(), r.need)), holdsOf(ro.InFlight(r.doc.Name, color))...)
		})
		r.forcedWaits = sub.forcedWaits
		w, isWait := errors.AsType[*WaitError](err)
		if err == nil || last || !isWait || w.Cause != nil {
			return err
		}
		next, stepErr := Probe(r.doc.Channel)
		if err := r.publish(ctx, next, stepErr, "probe: fresh counters of "+color.String()); err != nil {
			return err
		}
	}
}
