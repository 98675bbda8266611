package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ToZero returns the document that takes the share, consumer groups and jobs from a colour, as
// [Withdraw] does, and keeps its share at 0. Documents with another share for the colour are
// invalid until [Lift]. ToZero is pure.
func ToZero(cur *sdk.Channel, zero sdk.Zero) (*sdk.Channel, error) {
	if other := cur.Zero; other != nil && other.Color != zero.Color {
		return nil, refuse(Order, cur, "%s: both colours cannot be", other)
	}
	next, err := Withdraw(cur, zero.Color)
	if err != nil {
		return nil, err
	}
	next.Zero = &zero
	return validated(next)
}

// Lift returns the document in which the colour at zero may have a share again. It does not set a
// share. It is pure.
func Lift(cur *sdk.Channel) (*sdk.Channel, error) {
	if cur.Zero == nil {
		return nil, refuse(Order, cur, "no colour is kept at zero")
	}
	next := nextRevision(cur)
	next.Zero = nil
	return validated(next)
}

// Zero takes the share, consumer groups and jobs from a colour at once, without a wait before the
// publish. The share stays 0 until an operator calls [Store.Lift]. A program that detects a fault
// may also call Zero. Repeated calls are safe. Unless forced, Zero refuses if the other colour is
// [Down].
//
// An error after the publish lists the processes that do not follow. The returned document then
// has the colour at zero.
func (s *Store) Zero(ctx context.Context, channel string, color sdk.Color, why string) (Doc, error) {
	for i := range documents.Attempts {
		// All channels share the limited reads of the index, so the publish must not wait for one.
		r, err := s.loadOperation(ctx, channel)
		if err != nil {
			return Doc{}, err
		}
		if z := r.doc.Zero; z != nil && z.Color == color {
			r.recordRevision(ctx)
			return r.doc, r.awaitConverged(ctx)
		}
		next, err := ToZero(r.doc.Channel, sdk.Zero{Color: color, By: s.cfg.author, At: time.Now().UTC().Truncate(time.Second), Why: why})
		if err == nil {
			err = r.refuseDown(ctx, color.Other())
		}
		err = r.publish(ctx, next, err, "zero "+color.String())
		switch {
		case err == nil:
			return r.doc, r.awaitConverged(ctx)
		case !errors.Is(err, sdk.ErrConflict) || i == documents.Attempts-1: // another operation has published in between
			return r.doc, err
		}
	}
	return Doc{}, nil // not reached
}

// Renewed reports whether the stable colour, which keeps the old code during a release, has new
// code too. If so, a return to the stable colour does not bring back the old code.
//
// The result is true if the stable colour was out and is in again while the other colour stayed
// in, and if none of the processes that were certified then still reports.
func (s *Store) Renewed(ctx context.Context, channel string) (renewed bool, err error) {
	entries, err := s.History(ctx, channel)
	out, stable := false, sdk.Neutral
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		stable = ch.Gray().Other()
		switch {
		case !ch.IsActive(), ch.Stage.Of(ch.Gray()) == sdk.Out:
			out, renewed = false, false
		case ch.Stage.Of(stable) == sdk.Out:
			out = true
		default:
			renewed = out
		}
	}
	if err != nil || !renewed {
		return false, err
	}
	cert, err := s.lastCertificate(ctx, channel, stable)
	if err != nil || cert == nil {
		return renewed, err
	}
	old := cert.own()
	reports, err := s.backend.Agents(ctx)
	return !slices.ContainsFunc(reports, func(r sdk.Report) bool { return old[r.Identity.Boot] }), err
}

// Lifted returns when a colour was last released from zero, as far as the history shows. The zero
// time means never.
func (s *Store) Lifted(ctx context.Context, channel string) (at time.Time, err error) {
	entries, err := s.History(ctx, channel)
	held := false
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		if held && ch.Zero == nil {
			at = e.At
		}
		held = ch.Zero != nil
	}
	return at, err
}

// ErrNotAPerson means that only a person who gives a reason may make this decision.
var ErrNotAPerson = errors.New("an operator must decide this and say why")

// Lift allows the colour at zero to have a share again, and waits until all processes follow. It
// needs an author and a note (see [WithNote]), and fails for the store of a release runner.
func (s *Store) Lift(ctx context.Context, channel string) (Doc, error) {
	if s.cfg.fence > 0 || s.cfg.author == "" || strings.TrimSpace(s.cfg.note) == "" {
		return Doc{}, fmt.Errorf("lift %s: %w", channel, ErrNotAPerson)
	}
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	next, err := Lift(r.doc.Channel)
	if err := r.publish(ctx, next, err, "lift"); err != nil {
		return r.doc, err
	}
	return r.doc, r.awaitConverged(ctx)
}
