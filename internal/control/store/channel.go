package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Create creates an idle channel. The error wraps [ErrExists] if the channel exists.
func (s *Store) Create(ctx context.Context, channel string, services []string) (Doc, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return Doc{}, err
	}
	if _, there := ix.Channels[channel]; there {
		return Doc{}, message.AboutChannel.NewError(channel, ErrExists)
	}
	text, err := s.Documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, message.AboutChannel.NewError(channel, err)
	}
	if err := refuseLostChannel(ctx, s, channel); err != nil {
		return Doc{}, err
	}
	above, err := highestRevision(ctx, s, channel, text)
	if err != nil {
		return Doc{}, err
	}
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channel, Revision: above + 1, State: sdk.Idle,
		Services: services, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	doc, err := s.publishChannel(ctx, ch, text, noteCreate.New())
	if err == nil {
		warnAboutAbsentServices(ctx, s, doc)
	}
	return doc, err
}

// Basics are the settings of a channel that do not belong to its releases or gray rules. An empty
// field keeps the current value.
type Basics struct {
	Services  []string
	WhenEmpty sdk.WhenEmpty
	DNS       []sdk.DNSName // an empty list that is not nil removes the names
}

// Configure changes the basic settings of an idle channel. The gray rules stay. The error wraps
// [ErrNotFound] if the channel does not exist.
func (s *Store) Configure(ctx context.Context, channel string, to Basics) (Doc, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	if err := s.settings.checkExpectedRevision(doc); err != nil {
		return doc, err
	}
	if doc.IsActive() {
		return doc, transition.NewRuleError(transition.RuleStepOrder, doc.Channel, textReleaseRunning.NewError())
	}
	if len(doc.Services) == 0 {
		return doc, textChannelDeleted.NewError(channel, ErrNotFound)
	}
	next := transition.NextRevision(doc.Channel)
	if len(to.Services) > 0 {
		next.Services = slices.Clone(to.Services)
	}
	if to.DNS != nil {
		next.DNS = append([]sdk.DNSName(nil), to.DNS...)
	}
	if to.WhenEmpty != "" {
		next.WhenEmpty = to.WhenEmpty
	}
	if transition.HaveSameRules(doc.Channel, next) {
		return doc, nil
	}
	if doc, err = s.publishChannel(ctx, next, doc.Text, noteConfigure.New()); err != nil {
		return doc, err
	}
	if len(to.Services) > 0 {
		warnAboutAbsentServices(ctx, s, doc)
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
		return transition.NewRuleError(transition.RuleStepOrder, doc.Channel, textReleaseRunning.NewError())
	}
	if doc.Java != nil && s.settings.UseDubboRules == nil {
		return transition.NewRuleError(transition.RuleStepOrder, doc.Channel, textJavaRulesRemain.NewError(channel))
	}
	if err := s.removeJavaRules(ctx, doc.Channel); err != nil { // first, so that a repeated call still finds the applications
		return message.AboutChannel.NewError(channel, err)
	}
	next := transition.NextRevision(doc.Channel)
	next.Services, next.Java = nil, nil
	transition.SetGray(next, transition.Gray{})
	if _, err := s.publishChannel(ctx, next, doc.Text, noteDelete.New()); err != nil {
		return err
	}
	if err := s.releaseClaims(ctx, next); err != nil {
		return err
	}
	_, err = s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		_, there := ix.Channels[channel]
		delete(ix.Channels, channel)
		return there, nil
	})
	return err
}

// warnAboutAbsentServices emits warnings for services of the channel from which no process reports. This
// is not an error, because the processes may start later. It emits none if there are no processes
// at all.
func warnAboutAbsentServices(ctx context.Context, s *Store, doc Doc) {
	reports, err := s.Agents(ctx)
	if err != nil {
		if ctx.Err() == nil {
			s.settings.Warn(doc.Name, textProcessesUnchecked.New(err))
		}
		return
	}
	if len(reports) == 0 {
		return
	}
	for _, line := range fleet.DescribeAbsentServices(doc.Channel, reports) {
		s.settings.Warn(doc.Name, message.Text(line))
	}
}

// SetJitter sets the upper limit of the random delay before registry writes and reports, for all
// processes.
func (s *Store) SetJitter(ctx context.Context, limit time.Duration) error {
	if limit < 0 {
		return textNegativeJitter.NewError(limit)
	}
	_, err := s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		d := sdk.Duration(limit)
		same := ix.Settings.JitterMax != nil && *ix.Settings.JitterMax == d
		ix.Settings.JitterMax = &d
		return !same, nil
	})
	return err
}
