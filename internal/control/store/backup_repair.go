package store

import (
	"context"
	"errors"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Repair publishes the channel's rules again with a revision that is higher than all known ones.
// Use it after a restore from an old backup, an edit at the console that kept the revision, or a
// crash between two publishes. If the document is broken or missing, Repair takes the last valid
// one from the history. If the backend has lost that too, Repair first publishes the copies that
// processes offer: of channels, the index and the history of consumer group migrations.
//
// Check the document first: a restored one may be older than the rules that the processes follow.
// Repair keeps rule S2. Unless forced, it refuses a document that takes a colour out while the
// newest document of the history has it in.
func (s *Store) Repair(ctx context.Context, channel string) (Doc, error) {
	entries, err := s.History(ctx, channel)
	if err != nil {
		s.settings.Warn(channel, message.OfError(err))
	}
	if err := recoverFromProcesses(ctx, s, channel, entries); err != nil {
		return Doc{}, err
	}
	text, err := s.Documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, message.AboutChannel.NewError(channel, err)
	}
	good, err := lastValidDocument(channel, text, entries)
	if err != nil {
		return Doc{}, err
	}
	above, err := highestRevision(ctx, s, channel, text)
	if err != nil {
		return Doc{}, err
	}
	if err := checkNoColorIsTakenOut(s, good, entries); err != nil {
		return Doc{}, err
	}
	next, err := transition.Republish(good, above)
	if err != nil {
		return Doc{}, err
	}
	if next.IsActive() {
		if err := s.claimServices(ctx, next); err != nil {
			return Doc{}, err
		}
	}
	doc, err := s.publishChannel(ctx, next, text, noteRepair.New())
	if err != nil {
		return doc, err
	}
	if err := repairIndex(ctx, s); err != nil {
		return doc, err
	}
	_, err = restoreJavaRules(ctx, s, []string{channel})
	return doc, err
}

// highestRevision returns the highest revision of the channel in its document (which may be
// broken), the index, the history and the process reports.
func highestRevision(ctx context.Context, s *Store, channel, text string) (int64, error) {
	top := int64(0)
	if ch, err := sdk.ParseChannel(text); err == nil {
		top = ch.Revision
	}
	ix, err := s.Index(ctx)
	if err != nil {
		return 0, err
	}
	top = max(top, ix.Channels[channel])
	entries, err := s.History(ctx, channel)
	if err != nil {
		s.settings.Warn(channel, message.OfError(err))
	}
	for _, e := range entries {
		top = max(top, e.Revision)
	}
	reports, err := s.Agents(ctx)
	if err != nil {
		s.settings.Warn(channel, message.AboutAgents.New(err))
	}
	for i := range reports {
		if c, ok := reports[i].Of(channel); ok {
			top = max(top, c.Revision, c.Converged)
		}
	}
	return top, nil
}

// lastValidDocument returns the document if it can be parsed, otherwise the newest valid one of the
// history.
func lastValidDocument(channel, text string, entries []documents.Entry) (*sdk.Channel, error) {
	ch, err := sdk.ParseChannel(text)
	if err == nil && ch.Name == channel {
		return ch, nil
	}
	for _, entry := range slices.Backward(entries) {
		if old, err := entry.Channel(); err == nil {
			return old, nil
		}
	}
	if errors.Is(err, sdk.ErrEmptyDocument) {
		return nil, textMissingWithoutHistory.NewError(channel, ErrNotFound)
	}
	return nil, textInvalidWithoutHistory.NewError(channel, err)
}

// checkNoColorIsTakenOut returns an error if a colour is out in ch, but in according to the newest
// document of the history.
func checkNoColorIsTakenOut(s *Store, ch *sdk.Channel, entries []documents.Entry) error {
	if len(entries) == 0 || s.settings.Force {
		return nil
	}
	last, err := entries[len(entries)-1].Channel()
	if err != nil || last.Revision <= ch.Revision {
		return nil
	}
	for _, c := range sdk.Colors {
		if fleet.IsColorServing(last, c) && !fleet.IsColorServing(ch, c) {
			return transition.NewRuleError(transition.RuleS2, ch, textWouldDisable.NewError(ch.Revision, message.Color(c), last.Revision, last.Publish.By))
		}
	}
	return nil
}

// repairIndex raises the revision of the index above the revisions that processes report.
func repairIndex(ctx context.Context, s *Store) error {
	reports, err := s.Agents(ctx)
	if err != nil {
		s.settings.Warn("index", message.AboutAgents.New(err))
	}
	top := int64(0)
	for i := range reports {
		top = max(top, reports[i].Index)
	}
	_, err = s.Documents().UpdateIndex(ctx, top, func(*sdk.Index) (bool, error) { return false, nil })
	return err
}
