package store

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Undo publishes the rules of an earlier revision again, with a new revision. Revision 0 stands
// for the last one with different rules. Undo waits like the operation that makes the same
// change, and refuses the same changes as the function [Store.Undo]. The error wraps [ErrNotFound] if
// the history does not have the revision.
func (s *Store) Undo(ctx context.Context, channel string, revision int64) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	next, to, err := documentForUndo(ctx, s, op.doc, revision)
	if err != nil {
		return op.doc, err
	}
	if transition.HaveSameRules(op.doc.Channel, next) {
		return op.doc, op.awaitConverged(ctx)
	}
	if next.IsActive() && !changesOnlyShares(op.doc.Channel, next) {
		if err := op.awaitConverged(ctx); err != nil {
			return op.doc, err
		}
		if err := prepareFirstShare(ctx, op, next); err != nil {
			return op.doc, err
		}
	}
	if err := op.Publish(ctx, next, nil, noteUndo.New(to)); err != nil {
		return op.doc, err
	}
	return op.doc, op.awaitConverged(ctx)
}

// Undone returns the document that Store.Undo would publish over doc. Store.Undone has the
// details.
func (s *Store) Undone(ctx context.Context, doc Doc, revision int64) (*sdk.Channel, error) {
	next, _, err := documentForUndo(ctx, s, doc, revision)
	return next, err
}

func documentForUndo(ctx context.Context, s *Store, doc Doc, revision int64) (next *sdk.Channel, to int64, err error) {
	entries, err := s.History(ctx, doc.Name)
	if err != nil {
		return nil, 0, err
	}
	was, err := findEarlierDocument(doc, entries, revision)
	if err != nil {
		return nil, 0, err
	}
	next, err = transition.Undo(doc.Channel, was)
	return next, was.Revision, err
}

// newMissingRevisionError returns the error for a revision that the history lacks. It wraps [ErrNotFound], but
// omits its text, because the channel exists.
func newMissingRevisionError(channel string, why message.Message) error {
	return message.Error(message.AboutChannel.New(channel, why), ErrNotFound)
}

// findEarlierDocument returns a document of the history. Revision 0 stands for the last one with
// different rules.
func findEarlierDocument(doc Doc, entries []documents.Entry, revision int64) (*sdk.Channel, error) {
	if revision >= doc.Revision {
		return nil, transition.NewRuleError(transition.RuleStepOrder, doc.Channel, textRevisionNotOlder.NewError(revision, doc.Revision))
	}
	for _, e := range slices.Backward(entries) {
		if e.Revision >= doc.Revision || revision > 0 && e.Revision != revision {
			continue
		}
		ch, err := e.Channel()
		if err != nil {
			return nil, textInRevision.NewError(doc.Name, e.Revision, err)
		}
		if revision > 0 || !transition.HaveSameRules(doc.Channel, ch) {
			return ch, nil
		}
	}
	if revision == 0 {
		return nil, newMissingRevisionError(doc.Name, textNothingToUndo.New())
	}
	return nil, newMissingRevisionError(doc.Name, textNotInHistory.New(revision, documents.MaxHistoryEntries))
}

// changesOnlyShares reports whether the change needs no wait before the publish: no stage changes, and
// no colour gets its first share or loses its last one.
func changesOnlyShares(a, b *sdk.Channel) bool {
	for _, c := range sdk.Colors {
		if a.Stage.Of(c) != b.Stage.Of(c) || (a.Share.Of(c) > 0) != (b.Share.Of(c) > 0) {
			return false
		}
	}
	return true
}
