package store

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Undo returns the next document with the rules of an earlier one. It is pure.
//
// An idle channel gets back its services, key, gray rules and whenEmpty. An active channel gets
// back its shares, key, gray rules and whenEmpty. Its stages change only as one publish of a
// release can change them:
//
//   - A registered colour begins to consume with its first share.
//   - A consuming colour becomes full.
//   - A colour loses its share, consumer groups and jobs at once, as in an abort.
//
// Undo never begins or ends a release, and never brings a colour in or takes one out. Use
// [Store.Activate], [Store.Finish], [Store.Open] and [Store.Close] for this, because they wait
// for the necessary conditions between their steps.
func Undo(cur, to *sdk.Channel) (*sdk.Channel, error) {
	if cur.Name != to.Name {
		return nil, refuse(Order, cur, "revision %d is of channel %s", to.Revision, to.Name)
	}
	if len(to.Services) == 0 {
		return nil, refuse(Order, cur, "the channel was deleted at revision %d", to.Revision)
	}
	next := nextRevision(cur)
	next.WhenEmpty = to.WhenEmpty
	GrayOf(to).into(next)
	switch {
	case cur.IsActive() && !to.IsActive():
		return nil, refuse(Order, cur, "no release ran at revision %d: finish this one instead", to.Revision)
	case !cur.IsActive() && to.IsActive():
		return nil, refuse(Order, cur, "revision %d belongs to a release that is over; \"bluegreen rollback %s\" brings its old code back", to.Revision, cur.Name)
	case !cur.IsActive():
		next.Services = slices.Clone(to.Services)
		return validated(next)
	case cur.Release.ID != to.Release.ID:
		return nil, refuse(Order, cur, "revision %d is of release %q, this is %q", to.Revision, to.Release.ID, cur.Release.ID)
	}
	next.Share, next.Stage = to.Share, to.Stage
	if err := undoStages(cur, to); err != nil {
		return nil, err
	}
	return validated(next)
}

// undoStages returns an error if no single publish of a release makes the change between the
// stages.
func undoStages(cur, to *sdk.Channel) error {
	for _, c := range sdk.Colors {
		was, is, share := cur.Stage.Of(c), to.Stage.Of(c), to.Share.Of(c)
		switch {
		case is == sdk.Out && was != sdk.Out:
			return refuse(S2, cur, "%s was out at revision %d: close it, so that its in-flight requests end first", c, to.Revision)
		case was == sdk.Out && is != sdk.Out:
			return refuse(S2, cur, "%s was in at revision %d: open it, for callers have to see it first; if it has lost the old code, run \"bluegreen rollback %s\"", c, to.Revision, cur.Name)
		case is == sdk.Registered && was > sdk.Registered:
			if err := checkOtherFull(cur, c); err != nil {
				return err
			}
		case was == sdk.Full && is == sdk.Consuming:
			return refuse(Order, cur, "%s was not full at revision %d: base groups and jobs are given up by a close only", c, to.Revision)
		case was == sdk.Registered && is == sdk.Full:
			return refuse(Order, cur, "%s was full at revision %d: give it a share, then promote it", c, to.Revision)
		case was == sdk.Registered && is == sdk.Consuming && share == 0:
			return refuse(Order, cur, "%s consumed without a share at revision %d: it begins to with its first share only", c, to.Revision)
		case was == sdk.Consuming && is == sdk.Full && cur.Share != to.Share:
			return refuse(Order, cur, "%s had another share and was full at revision %d: set the share, then promote it", c, to.Revision)
		case cur.Share.Of(c) > 0 && share == 0:
			if err := checkOtherFull(cur, c); err != nil {
				return err
			}
		}
	}
	return nil // the stages of both colours cannot change at once, because one colour is full in each document
}

// Undo publishes the rules of an earlier revision again, with a new revision. Revision 0 stands
// for the last one with different rules. Undo waits like the operation that makes the same
// change, and refuses the same changes as the function [Undo]. The error wraps [ErrNotFound] if
// the history does not have the revision.
func (s *Store) Undo(ctx context.Context, channel string, revision int64) (Doc, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	next, to, err := s.documentForUndo(ctx, r.doc, revision)
	if err != nil {
		return r.doc, err
	}
	if SameRules(r.doc.Channel, next) {
		return r.doc, r.awaitConverged(ctx)
	}
	if next.IsActive() && !onlyShares(r.doc.Channel, next) {
		if err := r.awaitConverged(ctx); err != nil {
			return r.doc, err
		}
		if err := r.prepareFirstShare(ctx, next); err != nil {
			return r.doc, err
		}
	}
	if err := r.publish(ctx, next, nil, fmt.Sprintf("undo to revision %d", to)); err != nil {
		return r.doc, err
	}
	return r.doc, r.awaitConverged(ctx)
}

// Undone returns the document that [Store.Undo] would publish over doc. It publishes nothing.
func (s *Store) Undone(ctx context.Context, doc Doc, revision int64) (*sdk.Channel, error) {
	next, _, err := s.documentForUndo(ctx, doc, revision)
	return next, err
}

func (s *Store) documentForUndo(ctx context.Context, doc Doc, revision int64) (next *sdk.Channel, to int64, err error) {
	entries, err := s.History(ctx, doc.Name)
	if err != nil {
		return nil, 0, err
	}
	was, err := earlierDocument(doc, entries, revision)
	if err != nil {
		return nil, 0, err
	}
	next, err = Undo(doc.Channel, was)
	return next, was.Revision, err
}

// earlierDocument returns a document of the history. Revision 0 stands for the last one with
// different rules.
func earlierDocument(doc Doc, entries []Entry, revision int64) (*sdk.Channel, error) {
	if revision >= doc.Revision {
		return nil, refuse(Order, doc.Channel, "revision %d is not before the present one, %d", revision, doc.Revision)
	}
	for _, e := range slices.Backward(entries) {
		if e.Revision >= doc.Revision || revision > 0 && e.Revision != revision {
			continue
		}
		ch, err := e.Channel()
		if err != nil {
			return nil, fmt.Errorf("channel %s: revision %d: %w", doc.Name, e.Revision, err)
		}
		if revision > 0 || !SameRules(doc.Channel, ch) {
			return ch, nil
		}
	}
	if revision == 0 {
		return nil, fmt.Errorf("channel %s: no revision with other rules in the history: %w", doc.Name, ErrNotFound)
	}
	return nil, fmt.Errorf("channel %s: revision %d is not in the history, which has the last %d: %w", doc.Name, revision, MaxHistory, ErrNotFound)
}

// SameRules reports whether processes would behave the same with both documents.
func SameRules(a, b *sdk.Channel) bool {
	return a.State == b.State && a.Share == b.Share && a.Stage == b.Stage && a.WhenEmpty == b.WhenEmpty &&
		slices.Equal(a.Services, b.Services) && reflect.DeepEqual(GrayOf(a), GrayOf(b))
}

// onlyShares reports whether the change needs no wait before the publish: no stage changes, and
// no colour gets its first share or loses its last one.
func onlyShares(a, b *sdk.Channel) bool {
	for _, c := range sdk.Colors {
		if a.Stage.Of(c) != b.Stage.Of(c) || (a.Share.Of(c) > 0) != (b.Share.Of(c) > 0) {
			return false
		}
	}
	return true
}
