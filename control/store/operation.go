package store

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// operation is one operation on one channel. Only one goroutine may use it.
type operation struct {
	*Store
	doc               Doc
	roster            *roster.Roster
	forcedWaits       []string                      // waits that ended by force
	unusedServices    []string                      // services that need no process in this operation
	registeredHosts   sdk.PerColor[map[string]bool] // see rememberHost
	uncoveredWork     []string                      // for the certificate
	hasReports        bool                          // the last read of the reports has succeeded
	documentCheckedAt time.Time
	firstRound        *zeroRound                    // nil: no valid first zero round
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
	r, err := s.loadOperation(ctx, channel)
	if err == nil {
		r.recordRevision(ctx)
	}
	return r, err
}

// recordRevision adds the revision of the document to the index, if the index is behind.
func (r *operation) recordRevision(ctx context.Context) {
	var err error
	if r.doc.Index, err = r.documents().RecordRevision(ctx, r.doc.Name, r.doc.Revision); err != nil {
		r.emit(Warned{r.doc.Name, err.Error()}) // an abort must continue without the index
	}
}

// loadOperation begins an operation without a request for the index.
func (s *Store) loadOperation(ctx context.Context, channel string) (*operation, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return nil, err
	}
	if err := s.decidedOn(doc); err != nil {
		return nil, err
	}
	s.shared.mu.Lock()
	r := s.shared.rosters[channel]
	if r == nil {
		r = roster.New()
		s.shared.rosters[channel] = r
	}
	s.shared.mu.Unlock()
	kept, err := roster.Load(ctx, s.documents(), doc.Channel)
	if err != nil {
		s.emit(Warned{channel, err.Error()}) // an abort must continue without the stored roster, too
	}
	r.With(func(ro *roster.Roster) { ro.Adopt(kept) })
	return &operation{Store: s, doc: doc, roster: r}, nil
}

// observe updates the roster from the current reports. Then it calls f under the roster's lock. It
// returns the blockers that f finds and the number of reports.
func (r *operation) observe(ctx context.Context, f func(*roster.Roster) []Hold) (holds []Hold, processes int) {
	reports, err := r.readReports(ctx)
	var left []string
	if r.hasReports = err == nil; err == nil {
		var gone []string
		r.roster.With(func(ro *roster.Roster) { gone = ro.Unexplained(reports) })
		left = r.shared.goodbyes.Read(ctx, r.backend, gone)
	}
	r.roster.With(func(ro *roster.Roster) {
		if err == nil || len(reports) > 0 {
			ro.Observe(time.Now(), reports)
		}
		ro.MarkLeaving(left)
	})
	var unanswered []Hold
	if err == nil && f != nil { // the first publish of an abort must not wait for the orchestrator
		unanswered = r.refreshInventory(ctx)
	}
	r.roster.With(func(ro *roster.Roster) {
		if err == nil {
			r.applyDeadOptions(ro)
		}
		ro.ExcuseDeclaredDead(r.cfg.dead)
		if f != nil {
			holds = append(f(ro), unanswered...)
		}
	})
	if err != nil {
		holds = append(holds, Hold{Kind: Unreadable, Detail: err.Error()})
	}
	return holds, len(reports)
}

// proof collects the evidence that [Check] needs for the publish of next. It reads only the parts
// that next needs.
func (r *operation) proof(ctx context.Context, next *sdk.Channel) (p Proof, err error) {
	p.Forced = r.cfg.force
	if next.IsActive() && (!r.doc.IsActive() || !sameServices(r.doc.Channel, next)) {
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
	r.roster.With(func(ro *roster.Roster) { at = ro.ConvergedAt(r.doc.Channel, color) })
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
	r.allowAnyVersion(next)
	r.setLacks(next)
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
		r.doc, r.documentCheckedAt = doc, time.Now()
	}
	return err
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
