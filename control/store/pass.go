package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Admit returns the document in which a guest may use a colour with signed passes. key is the
// public key of the signer. The new permission replaces the guest's earlier one for this colour.
// Admit also removes guests with an expired permission.
//
// If messages is true, a registered colour begins to consume, so that its own code handles the
// messages that its guests' requests send. Admit is pure.
func Admit(cur *sdk.Channel, g sdk.Guest, key string, messages bool, at time.Time) (*sdk.Channel, error) {
	if err := checkActive(cur, g.Color); err != nil {
		return nil, err
	}
	if cur.Zero != nil && cur.Zero.Color == g.Color {
		return nil, refuse(Order, cur, "%s; lift it first", cur.Zero)
	}
	next := nextRevision(cur)
	if next.Passes == nil {
		next.Passes = &sdk.Passes{}
	}
	if !slices.Contains(next.Passes.Keys, key) {
		next.Passes.Keys = append(next.Passes.Keys, key)
	}
	next.Passes.Guests = append(slices.DeleteFunc(next.Passes.Guests, func(o sdk.Guest) bool {
		return o.Name == g.Name && o.Color == g.Color || !at.Before(o.Until)
	}), g)
	if messages && cur.Stage.Of(g.Color) == sdk.Registered {
		next.Stage = next.Stage.With(g.Color, sdk.Consuming)
	}
	next.Requires = next.Needs()
	return validated(next)
}

func hasGuests(ch *sdk.Channel, color sdk.Color) bool {
	return ch.Passes != nil && slices.ContainsFunc(ch.Passes.Guests, func(g sdk.Guest) bool { return g.Color == color })
}

// withoutGuests returns the next document without the guests of a colour. A colour that closes
// must not get new requests.
func withoutGuests(cur *sdk.Channel, color sdk.Color) *sdk.Channel {
	return dismiss(cur, func(g sdk.Guest) bool { return g.Color == color })
}

func dismiss(cur *sdk.Channel, subject func(sdk.Guest) bool) *sdk.Channel {
	next := nextRevision(cur)
	if next.Passes == nil {
		return next
	}
	if next.Passes.Guests = slices.DeleteFunc(next.Passes.Guests, subject); len(next.Passes.Guests) == 0 {
		next.Passes = nil
	}
	next.Requires = next.Needs()
	return next
}

// Admit lets a guest use a colour with signed passes, see the function [Admit], and waits until
// all processes follow. The colour must be registered. If it has no share, Admit first waits
// until all processes have converged.
func (s *Store) Admit(ctx context.Context, channel string, g sdk.Guest, key string, messages bool) (Doc, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	g.By = s.cfg.author
	next, err := Admit(r.doc.Channel, g, key, messages, time.Now())
	if err != nil {
		return r.doc, err
	}
	if r.doc.Share.Of(g.Color) == 0 {
		if err := r.awaitConverged(ctx); err != nil {
			return r.doc, err
		}
	}
	if err := r.publishKeepingFence(ctx, next, "pass for "+g.Name); err != nil {
		return r.doc, err
	}
	return r.doc, r.awaitConverged(ctx)
}

// Dismiss ends all passes of a guest, and waits until all processes follow.
func (s *Store) Dismiss(ctx context.Context, channel, name string) (Doc, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	is := func(g sdk.Guest) bool { return g.Name == name }
	if r.doc.Passes == nil || !slices.ContainsFunc(r.doc.Passes.Guests, is) {
		return r.doc, refuse(Order, r.doc.Channel, "%s is no guest", name)
	}
	next, err := validated(dismiss(r.doc.Channel, is))
	if err != nil {
		return r.doc, err
	}
	if err := r.publishKeepingFence(ctx, next, "no more passes for "+name); err != nil {
		return r.doc, err
	}
	return r.doc, r.awaitConverged(ctx)
}
