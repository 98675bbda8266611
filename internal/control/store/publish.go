package store

import (
	"context"
	"errors"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// publishChannel publishes a channel's document over old, records its revision in the index and
// adds it to the history.
func (s *Store) publishChannel(ctx context.Context, ch *sdk.Channel, old string, note message.Message) (Doc, error) {
	ch.Publish = s.settings.newPublishInfo(note.String())
	if err := ch.Validate(); err != nil {
		return Doc{}, transition.NewRuleError(transition.RuleS1, ch, err)
	}
	text, err := ch.Document()
	if err != nil {
		return Doc{}, message.AboutChannel.NewError(ch.Name, err)
	}
	parsed, err := sdk.ParseChannel(text)
	if err != nil {
		return Doc{}, transition.NewRuleError(transition.RuleS1, ch, err)
	}
	if err := s.Documents().Replace(ctx, sdk.ChannelDataID(ch.Name), text, old); err != nil {
		return Doc{}, textPublishFailed.NewError(ch.Name, ch.Revision, s.describeConflict(ctx, ch.Name, err))
	}
	doc := Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}
	event := Published{Channel: ch.Name, Revision: ch.Revision, Step: strings.TrimSpace(note.String()), State: ch.State, Share: ch.Share, Stage: ch.Stage, Drained: ch.DrainedColor()}
	s.settings.emit(event)
	defer s.newHookRunner().AfterPublish(ctx, event, s.changesTraffic(old, ch))
	s.state.channels.Store(ch.Name, text, parsed)
	s.state.history.add(text, parsed)
	if doc.Index, err = s.Documents().RecordRevision(ctx, ch.Name, ch.Revision); err != nil {
		return doc, textNotIndexed.NewError(ch.Name, ch.Revision, err)
	}
	entry := documents.Entry{Revision: doc.Revision, At: doc.Publish.At, By: doc.Publish.By, Note: doc.Publish.Note, Step: note.CodesOnly(), Document: doc.Text}
	selectOld := func(entries []documents.Entry) []documents.Entry { return selectArchivable(entries, ch) }
	if err := s.Documents().AddAndArchive(ctx, doc.Name, entry, selectOld); err != nil {
		s.settings.Warn(ch.Name, textHistoryUnwritten.New(err))
	}
	return doc, nil
}

// changesTraffic reports whether the state, a share or a stage differs from the document old.
func (s *Store) changesTraffic(old string, next *sdk.Channel) bool {
	before, err := s.parseChannel(next.Name, old)
	return err != nil || before.State != next.State || before.Share != next.Share || before.Stage != next.Stage
}

// describeConflict adds the revision, author and note of the other publish to a conflict error.
func (s *Store) describeConflict(ctx context.Context, channel string, err error) error {
	if !errors.Is(err, sdk.ErrConflict) {
		return err
	}
	now, loadErr := s.Document(ctx, channel)
	if loadErr != nil {
		return err
	}
	return textWithRevision.NewError(err, now.Revision, now.Publish.By, reader.Note(now.Publish.Note))
}
