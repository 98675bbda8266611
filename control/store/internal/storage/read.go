package storage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Document returns a channel's document. store.Store.Document has the details.
func (s *Client) Document(ctx context.Context, channel string) (model.Doc, error) {
	text, err := s.Documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return model.Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if text == "" {
		return model.Doc{}, fmt.Errorf("channel %s: %w", channel, model.ErrNotFound)
	}
	ch, err := s.parseChannel(channel, text)
	if err != nil {
		return model.Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if ch.Name != channel {
		return model.Doc{}, fmt.Errorf("channel %s: %w: %q", channel, sdk.ErrWrongName, ch.Name)
	}
	return model.Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}, nil
}

// Index returns the index. store.Store.Index has the details.
func (s *Client) Index(ctx context.Context) (*sdk.Index, error) {
	text, err := s.Documents().Load(ctx, sdk.IndexDataID)
	if err != nil {
		return nil, fmt.Errorf("index: %w", err)
	}
	return documents.ParseIndex(text)
}

// Channels returns the names of all channels in the index, sorted.
func (s *Client) Channels(ctx context.Context) ([]string, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(ix.Channels)), nil
}

// History returns the last documents of the channel, oldest first.
func (s *Client) History(ctx context.Context, channel string) ([]documents.Entry, error) {
	return s.Documents().History(ctx, channel)
}

// Rules returns the rules of all channels, as a process that reads them now would compile them.
func (s *Client) Rules(ctx context.Context) (*sdk.Rules, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	var channels []*sdk.Channel
	var problems []sdk.Problem
	for _, name := range slices.Sorted(maps.Keys(ix.Channels)) {
		doc, err := s.Document(ctx, name)
		if err != nil {
			problems = append(problems, sdk.Problem{Channel: name, Err: err})
			continue
		}
		channels = append(channels, doc.Channel)
	}
	return sdk.NewRules(sdk.FromSource, *ix, channels, problems...), nil
}

// KnownServices returns the services that a channel lists or a process reports, sorted.
// store.Store.KnownServices has the details.
func (s *Client) KnownServices(ctx context.Context) ([]string, error) {
	rules, err := s.Rules(ctx)
	if err != nil {
		return nil, err
	}
	reports, err := s.Backend.Agents(ctx)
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

// CurrentRoster returns the stored roster, updated with the reports. It is for callers that only
// read: no operation shares it.
func (s *Client) CurrentRoster(ctx context.Context, doc model.Doc, reports []sdk.Report) *roster.Roster {
	stored, err := s.LoadRoster(ctx, doc.Channel)
	if err != nil && ctx.Err() == nil {
		s.Settings.Warn(doc.Name, message.OfError(err))
	}
	r := roster.New()
	r.MergeStored(stored)
	r.Observe(time.Now(), reports)
	r.MarkCleanShutdown(s.GoodbyeCache().Read(ctx, s.Backend, r.UnexplainedAbsences(reports)))
	r.AllowDeclaredDeadToDisappear(s.Settings.DeadBootIDs)
	return r
}

// parseChannel is like [sdk.ParseChannel]. The caller may change the result.
func (s *Client) parseChannel(name, text string) (*sdk.Channel, error) {
	ch, err := s.state.channels.Parse(name, text, sdk.ParseChannel)
	if err != nil {
		return nil, err
	}
	return ch.Clone(), nil
}
