package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Index returns the index. If there is none, it returns an empty one with revision 0.
func (s *Store) Index(ctx context.Context) (*sdk.Index, error) {
	text, err := s.documents().Load(ctx, sdk.IndexDataID)
	if err != nil {
		return nil, fmt.Errorf("index: %w", err)
	}
	return documents.ParseIndex(text)
}

// claim makes the channel the owner of all its services (rule S3). It claims none if another
// channel owns one of them.
func (s *Store) claim(ctx context.Context, ch *sdk.Channel) error {
	claimed := false
	_, err := s.documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		claimed = false
		for _, svc := range ch.Services {
			if owner := ix.Owners[svc]; owner != "" && owner != ch.Name {
				return false, refuse(S3, ch, "service %s is claimed by channel %s; wait until its release is over", svc, owner)
			}
			claimed = claimed || ix.Owners[svc] == ""
			ix.Owners[svc] = ch.Name
		}
		return claimed, nil
	})
	if err == nil && claimed {
		s.emit(Claimed{ch.Name, slices.Clone(ch.Services)})
	}
	return err
}

// ownsServices reports whether the channel owns all its services.
func (s *Store) ownsServices(ctx context.Context, ch *sdk.Channel) (bool, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return false, err
	}
	for _, svc := range ch.Services {
		if ix.Owners[svc] != ch.Name {
			return false, nil
		}
	}
	return true, nil
}

// releaseClaims gives back the claims of an idle channel, except those on the services in keep. It
// does nothing if the channel has a later revision, because a new release may have begun.
func (s *Store) releaseClaims(ctx context.Context, ch *sdk.Channel, keep ...string) error {
	channel := ch.Name
	var released []string
	_, err := s.documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		released = nil
		if ix.Channels[channel] > ch.Revision {
			return false, nil
		}
		for _, svc := range slices.Sorted(maps.Keys(ix.Owners)) {
			if ix.Owners[svc] == channel && !slices.Contains(keep, svc) {
				delete(ix.Owners, svc)
				released = append(released, svc)
			}
		}
		return len(released) > 0, nil
	})
	if err == nil && len(released) > 0 {
		s.emit(Released{channel, released})
	}
	return err
}

// SetJitter sets the upper limit of the random delay before registry writes and reports, for all
// processes.
func (s *Store) SetJitter(ctx context.Context, limit time.Duration) error {
	if limit < 0 {
		return fmt.Errorf("jitter: %s is negative", limit)
	}
	_, err := s.documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		d := sdk.Duration(limit)
		same := ix.Settings.JitterMax != nil && *ix.Settings.JitterMax == d
		ix.Settings.JitterMax = &d
		return !same, nil
	})
	return err
}

// Channels returns the names of all channels in the index, sorted.
func (s *Store) Channels(ctx context.Context) ([]string, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(ix.Channels)), nil
}

// Create creates an idle channel. The error wraps [ErrExists] if the channel exists.
func (s *Store) Create(ctx context.Context, channel string, services []string) (Doc, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return Doc{}, err
	}
	if _, there := ix.Channels[channel]; there {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, ErrExists)
	}
	text, err := s.documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if err := s.refuseOffered(ctx, channel); err != nil {
		return Doc{}, err
	}
	above, err := s.highestRevision(ctx, channel, text)
	if err != nil {
		return Doc{}, err
	}
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channel, Revision: above + 1, State: sdk.Idle,
		Services: services, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	doc, err := s.publishChannel(ctx, ch, text, "create")
	if err == nil {
		s.warnSilentServices(ctx, doc)
	}
	return doc, err
}

// Basics are the settings of a channel that do not belong to its releases or gray rules. An empty
// field keeps the current value.
type Basics struct {
	Services  []string
	WhenEmpty sdk.WhenEmpty
}

// Configure changes the basic settings of an idle channel. The gray rules stay. The error wraps
// [ErrNotFound] if the channel does not exist.
func (s *Store) Configure(ctx context.Context, channel string, to Basics) (Doc, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	if err := s.decidedOn(doc); err != nil {
		return doc, err
	}
	if doc.IsActive() {
		return doc, refuse(Order, doc.Channel, "a release runs in it; finish it first")
	}
	if len(doc.Services) == 0 {
		return doc, fmt.Errorf("channel %s was deleted: %w", channel, ErrNotFound)
	}
	next := nextRevision(doc.Channel)
	if len(to.Services) > 0 {
		next.Services = slices.Clone(to.Services)
	}
	if to.WhenEmpty != "" {
		next.WhenEmpty = to.WhenEmpty
	}
	if SameRules(doc.Channel, next) {
		return doc, nil
	}
	if doc, err = s.publishChannel(ctx, next, doc.Text, "configure"); err != nil {
		return doc, err
	}
	if len(to.Services) > 0 {
		s.warnSilentServices(ctx, doc)
	}
	return doc, s.releaseClaims(ctx, doc.Channel, next.Services...)
}

// Delete removes an idle channel from the index. Its document stays as a tombstone, so that the
// revisions of a later channel with the same name continue to rise.
func (s *Store) Delete(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	if doc.IsActive() {
		return refuse(Order, doc.Channel, "a release runs in it; finish it first")
	}
	if doc.Java != nil {
		return refuse(Order, doc.Channel, "Java services have rules for it; first run: bluegreen registry java %s --remove", channel)
	}
	next := nextRevision(doc.Channel)
	next.Services = nil
	Gray{}.into(next)
	if _, err := s.publishChannel(ctx, next, doc.Text, "delete"); err != nil {
		return err
	}
	if err := s.releaseClaims(ctx, next); err != nil {
		return err
	}
	_, err = s.documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		_, there := ix.Channels[channel]
		delete(ix.Channels, channel)
		return there, nil
	})
	return err
}

// publishChannel publishes a channel's document over old, records its revision in the index and
// adds it to the history.
func (s *Store) publishChannel(ctx context.Context, ch *sdk.Channel, old, note string) (Doc, error) {
	ch.Publish = s.publishInfo(note)
	if err := ch.Validate(); err != nil {
		return Doc{}, refuse(S1, ch, "%v", err)
	}
	text, err := ch.Document()
	if err != nil {
		return Doc{}, fmt.Errorf("channel %s: %w", ch.Name, err)
	}
	if _, err := sdk.ParseChannelStrict(text); err != nil {
		return Doc{}, refuse(S1, ch, "%v", err)
	}
	if err := s.documents().Replace(ctx, sdk.ChannelDataID(ch.Name), text, old); err != nil {
		return Doc{}, fmt.Errorf("channel %s: revision %d not published: %w", ch.Name, ch.Revision, s.nameConflict(ctx, ch.Name, err))
	}
	doc := Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}
	event := Published{ch.Name, ch.Revision, strings.TrimSpace(note), ch.State, ch.Share, ch.Stage}
	s.emit(event)
	defer s.runHooks(ctx, event)
	if doc.Index, err = s.documents().RecordRevision(ctx, ch.Name, ch.Revision); err != nil {
		return doc, fmt.Errorf("channel %s: revision %d is published, but not in the index (run bluegreen repair): %w", ch.Name, ch.Revision, err)
	}
	if err := s.Remember(ctx, doc.Name, Entry{doc.Revision, doc.Publish.At, doc.Publish.By, doc.Publish.Note, doc.Text}); err != nil {
		s.emit(Warned{ch.Name, "not in the history: " + err.Error()})
	}
	return doc, nil
}
