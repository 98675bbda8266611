package transition

import (
	"reflect"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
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
// store.Store.Activate, store.Store.Finish, store.Store.Open and store.Store.Close for this, because they wait
// for the necessary conditions between their steps.
func Undo(cur, to *sdk.Channel) (*sdk.Channel, error) {
	if cur.Name != to.Name {
		return nil, NewRuleError(RuleStepOrder, cur, textUndoOtherChannel.NewError(to.Revision, to.Name))
	}
	if len(to.Services) == 0 {
		return nil, NewRuleError(RuleStepOrder, cur, textUndoDeleted.NewError(to.Revision))
	}
	next := NextRevision(cur)
	next.WhenEmpty = to.WhenEmpty
	SetGray(next, ExtractGrayRules(to))
	switch {
	case cur.IsActive() && !to.IsActive():
		return nil, NewRuleError(RuleStepOrder, cur, textUndoIdle.NewError(to.Revision))
	case !cur.IsActive() && to.IsActive():
		return nil, NewRuleError(RuleStepOrder, cur, textUndoEnded.NewError(to.Revision, cur.Name))
	case !cur.IsActive():
		next.Services = slices.Clone(to.Services)
		return ValidateDocument(next)
	case cur.Release.ID != to.Release.ID:
		return nil, NewRuleError(RuleStepOrder, cur, textUndoOtherRelease.NewError(to.Revision, to.Release.ID, cur.Release.ID))
	}
	next.Share, next.Stage = to.Share, to.Stage
	if err := checkUndoStages(cur, to); err != nil {
		return nil, err
	}
	return ValidateDocument(next)
}

// checkUndoStages returns an error if no single publish of a release makes the change between the
// stages.
func checkUndoStages(cur, to *sdk.Channel) error {
	for _, c := range sdk.Colors {
		was, is, share := cur.Stage.Of(c), to.Stage.Of(c), to.Share.Of(c)
		switch {
		case is == sdk.Out && was != sdk.Out:
			return NewRuleError(RuleS2, cur, textUndoWasOut.NewError(message.Color(c), to.Revision))
		case was == sdk.Out && is != sdk.Out:
			return NewRuleError(RuleS2, cur, textUndoWasOpen.NewError(message.Color(c), to.Revision, cur.Name))
		case is == sdk.Registered && was > sdk.Registered:
			if err := CheckOtherColorIsFull(cur, c); err != nil {
				return err
			}
		case was == sdk.Full && is == sdk.Consuming:
			return NewRuleError(RuleStepOrder, cur, textUndoWasNotFull.NewError(message.Color(c), to.Revision))
		case was == sdk.Registered && is == sdk.Full:
			return NewRuleError(RuleStepOrder, cur, textUndoWasFull.NewError(message.Color(c), to.Revision))
		case was == sdk.Registered && is == sdk.Consuming && share == 0:
			return NewRuleError(RuleStepOrder, cur, textUndoWasConsuming.NewError(message.Color(c), to.Revision))
		case was == sdk.Consuming && is == sdk.Full && cur.Share != to.Share:
			return NewRuleError(RuleStepOrder, cur, textUndoOtherShare.NewError(message.Color(c), to.Revision))
		case cur.Share.Of(c) > 0 && share == 0:
			if err := CheckOtherColorIsFull(cur, c); err != nil {
				return err
			}
		}
	}
	return nil // the stages of both colours cannot change at once, because one colour is full in each document
}

// HaveSameRules reports whether processes would behave the same with both documents.
func HaveSameRules(a, b *sdk.Channel) bool {
	return a.State == b.State && a.Share == b.Share && a.Stage == b.Stage && a.WhenEmpty == b.WhenEmpty &&
		slices.Equal(a.Services, b.Services) && reflect.DeepEqual(a.DNS, b.DNS) && reflect.DeepEqual(ExtractGrayRules(a), ExtractGrayRules(b))
}
