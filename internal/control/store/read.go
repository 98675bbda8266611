package store

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Document returns a channel's document. The error wraps [ErrNotFound] if there
// is none.
func (s *Store) Document(ctx context.Context, channel string) (Doc, error) {
	text, err := s.Documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, message.AboutChannel.NewError(channel, err)
	}
	if text == "" {
		return Doc{}, message.AboutChannel.NewError(channel, ErrNotFound)
	}
	ch, err := s.parseChannel(channel, text)
	if err != nil {
		return Doc{}, message.AboutChannel.NewError(channel, err)
	}
	if ch.Name != channel {
		return Doc{}, textOtherChannel.NewError(channel, sdk.ErrWrongName, ch.Name)
	}
	return Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}, nil
}

// Index returns the index. If there is none, it returns an empty one with revision 0.
func (s *Store) Index(ctx context.Context) (*sdk.Index, error) {
	text, err := s.Documents().Load(ctx, catalog.Index)
	if err != nil {
		return nil, message.AboutIndex.NewError(err)
	}
	return documents.ParseIndex(text)
}

// sharedIndex is like [Store.Index], but parses a text only once. The caller must not change the result.
func (s *Store) sharedIndex(ctx context.Context) (*sdk.Index, error) {
	text, err := s.Documents().Load(ctx, catalog.Index)
	if err != nil {
		return nil, message.AboutIndex.NewError(err)
	}
	return s.state.index.Parse(catalog.Index, text, documents.ParseIndex)
}

// ReadDocuments reads the documents of several channels at the same time. It returns the results of [Store.Document] for
// each name.
func (s *Store) ReadDocuments(ctx context.Context, channels []string) ([]Doc, []error) {
	docs, errs := make([]Doc, len(channels)), make([]error, len(channels))
	ForEachChannel(len(channels), func(i int) { docs[i], errs[i] = s.Document(ctx, channels[i]) })
	return docs, errs
}

// Channels returns the names of all channels in the index, sorted.
func (s *Store) Channels(ctx context.Context) ([]string, error) {
	ix, err := s.sharedIndex(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(ix.Channels)), nil
}

// History returns the last documents of the channel, oldest first.
func (s *Store) History(ctx context.Context, channel string) ([]documents.Entry, error) {
	return s.Documents().History(ctx, channel)
}

// Rules returns the rules of all channels, as a process that reads them now would compile them.
func (s *Store) Rules(ctx context.Context) (*sdk.Rules, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	var channels []*sdk.Channel
	var problems []sdk.Problem
	names := slices.Sorted(maps.Keys(ix.Channels))
	docs, errs := s.ReadDocuments(ctx, names)
	for i, name := range names {
		if errs[i] != nil {
			problems = append(problems, sdk.Problem{Channel: name, Err: errs[i]})
			continue
		}
		channels = append(channels, docs[i].Channel)
	}
	return sdk.NewRules(sdk.FromSource, *ix, channels, problems...), nil
}

// KnownServices returns the services that a channel lists or a process reports, sorted.
func (s *Store) KnownServices(ctx context.Context) ([]string, error) {
	rules, err := s.Rules(ctx)
	if err != nil {
		return nil, err
	}
	reports, err := s.Agents(ctx)
	if err != nil {
		return nil, err
	}
	known := slices.Collect(maps.Keys(rules.Index().Owners))
	for _, ch := range rules.Channels() {
		known = append(known, ch.Services...)
	}
	for i := range reports {
		known = append(known, reports[i].Identity.Service)
	}
	slices.Sort(known)
	return slices.Compact(known), nil
}

// currentRoster returns the stored roster, updated with the reports. It is for callers that only
// read: no operation shares it.
func (s *Store) currentRoster(ctx context.Context, doc Doc, reports []sdk.Report) *roster.Roster {
	stored, err := s.loadRoster(ctx, doc.Channel)
	if err != nil && ctx.Err() == nil {
		s.settings.Warn(doc.Name, message.OfError(err))
	}
	r := roster.New()
	r.MergeStored(stored)
	r.Observe(time.Now(), reports)
	r.MarkCleanShutdown(s.goodbyeCache().Read(ctx, s.backend, r.UnexplainedAbsences(reports)))
	r.AllowDeclaredDeadToDisappear(s.settings.DeadBootIDs)
	return r
}

// parseChannel is like [sdk.ParseChannel]. The caller may change the result.
func (s *Store) parseChannel(name, text string) (*sdk.Channel, error) {
	ch, err := s.state.channels.Parse(name, text, sdk.ParseChannel)
	if err != nil {
		return nil, err
	}
	return ch.Clone(), nil
}

// Doc is the current document of a channel in the backend.
type Doc struct {
	*sdk.Channel
	Text  string // as published
	Hash  string // hash of Text, as processes report it
	Index int64  // revision of an index that has the channel's revision; 0: there is none
}

// toFleetDocument returns the part of the document that processes report when they follow it.
func toFleetDocument(d Doc) fleet.Document {
	return fleet.Document{Channel: d.Channel, Hash: d.Hash, IndexRevision: d.Index}
}
