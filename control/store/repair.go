package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// highestRevision returns the highest revision of the channel in its document (which may be
// broken), the index, the history and the process reports.
func (s *Store) highestRevision(ctx context.Context, channel, text string) (int64, error) {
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
		s.emit(Warned{channel, err.Error()})
	}
	for _, e := range entries {
		top = max(top, e.Revision)
	}
	reports, err := s.backend.Agents(ctx)
	if err != nil {
		s.emit(Warned{channel, "agents: " + err.Error()})
	}
	for i := range reports {
		if c, ok := reports[i].Of(channel); ok {
			top = max(top, c.Revision, c.Converged)
		}
	}
	return top, nil
}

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
		s.emit(Warned{channel, err.Error()})
	}
	if err := s.recoverFromProcesses(ctx, channel, entries); err != nil {
		return Doc{}, err
	}
	text, err := s.documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	good, err := lastValidDocument(channel, text, entries)
	if err != nil {
		return Doc{}, err
	}
	above, err := s.highestRevision(ctx, channel, text)
	if err != nil {
		return Doc{}, err
	}
	if err := s.checkColoursStay(good, entries); err != nil {
		return Doc{}, err
	}
	next, err := Republish(good, above)
	if err != nil {
		return Doc{}, err
	}
	if next.IsActive() {
		if err := s.claim(ctx, next); err != nil {
			return Doc{}, err
		}
	}
	doc, err := s.publishChannel(ctx, next, text, "repair")
	if err != nil {
		return doc, err
	}
	return doc, s.repairIndex(ctx)
}

// lastValidDocument returns the document if it can be parsed, otherwise the newest valid one of the
// history.
func lastValidDocument(channel, text string, entries []Entry) (*sdk.Channel, error) {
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
		return nil, fmt.Errorf("channel %s: %w, and no history of it", channel, ErrNotFound)
	}
	return nil, fmt.Errorf("channel %s: its document is broken and there is no history of it: %w", channel, err)
}

// checkColoursStay returns an error if a colour is out in ch, but in according to the newest
// document of the history.
func (s *Store) checkColoursStay(ch *sdk.Channel, entries []Entry) error {
	if len(entries) == 0 || s.cfg.force {
		return nil
	}
	last, err := entries[len(entries)-1].Channel()
	if err != nil || last.Revision <= ch.Revision {
		return nil
	}
	for _, c := range sdk.Colors {
		if fleet.Serves(last, c) && !fleet.Serves(ch, c) {
			return refuse(S2, ch, "the document (revision %d) has %s out, but revision %d by %s has it in; force it, or restore that one",
				ch.Revision, c, last.Revision, last.Publish.By)
		}
	}
	return nil
}

// repairIndex raises the revision of the index above the revisions that processes report.
func (s *Store) repairIndex(ctx context.Context) error {
	reports, err := s.backend.Agents(ctx)
	if err != nil {
		s.emit(Warned{"index", "agents: " + err.Error()})
	}
	top := int64(0)
	for i := range reports {
		top = max(top, reports[i].Index)
	}
	_, err = s.documents().UpdateIndex(ctx, top, func(*sdk.Index) (bool, error) { return false, nil })
	return err
}
