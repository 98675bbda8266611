// Package edit changes the parts of a channel that are not steps of a release: services, gray
// rules, guests and rules for Java.
package edit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/store/internal/backup"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Create creates an idle channel. store.Store.Create has the details.
func Create(ctx context.Context, s *storage.Client, channel string, services []string) (model.Doc, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return model.Doc{}, err
	}
	if _, there := ix.Channels[channel]; there {
		return model.Doc{}, fmt.Errorf("channel %s: %w", channel, model.ErrExists)
	}
	text, err := s.Documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return model.Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if err := backup.RefuseLostChannel(ctx, s, channel); err != nil {
		return model.Doc{}, err
	}
	above, err := backup.HighestRevision(ctx, s, channel, text)
	if err != nil {
		return model.Doc{}, err
	}
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channel, Revision: above + 1, State: sdk.Idle,
		Services: services, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	doc, err := s.PublishChannel(ctx, ch, text, "create")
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

// Configure changes the basic settings of an idle channel. store.Store.Configure has the details.
func Configure(ctx context.Context, s *storage.Client, channel string, to Basics) (model.Doc, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return model.Doc{}, err
	}
	if err := s.Settings.CheckExpectedRevision(doc); err != nil {
		return doc, err
	}
	if doc.IsActive() {
		return doc, model.NewRuleError(model.RuleStepOrder, doc.Channel, textReleaseRunning.NewError())
	}
	if len(doc.Services) == 0 {
		return doc, textChannelDeleted.NewError(channel, model.ErrNotFound)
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
	if doc, err = s.PublishChannel(ctx, next, doc.Text, "configure"); err != nil {
		return doc, err
	}
	if len(to.Services) > 0 {
		warnAboutAbsentServices(ctx, s, doc)
	}
	return doc, s.ReleaseClaims(ctx, doc.Channel, next.Services...)
}

// Delete removes an idle channel from the index. store.Store.Delete has the details.
func Delete(ctx context.Context, s *storage.Client, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	if doc.IsActive() {
		return model.NewRuleError(model.RuleStepOrder, doc.Channel, textReleaseRunning.NewError())
	}
	if doc.Java != nil && s.Settings.UseDubboRules == nil {
		return model.NewRuleError(model.RuleStepOrder, doc.Channel, textJavaRulesRemain.NewError(channel))
	}
	if err := s.RemoveJavaRules(ctx, doc.Channel); err != nil { // first, so that a repeated call still finds the applications
		return fmt.Errorf("channel %s: %w", channel, err)
	}
	next := transition.NextRevision(doc.Channel)
	next.Services, next.Java = nil, nil
	transition.SetGray(next, transition.Gray{})
	if _, err := s.PublishChannel(ctx, next, doc.Text, "delete"); err != nil {
		return err
	}
	if err := s.ReleaseClaims(ctx, next); err != nil {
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
func warnAboutAbsentServices(ctx context.Context, s *storage.Client, doc model.Doc) {
	reports, err := s.Backend.Agents(ctx)
	if err != nil {
		if ctx.Err() == nil {
			s.Settings.Warn(doc.Name, textProcessesUnchecked.New(err))
		}
		return
	}
	if len(reports) == 0 {
		return
	}
	for _, line := range fleet.DescribeAbsentServices(doc.Channel, reports) {
		s.Settings.Warn(doc.Name, message.Text(line))
	}
}

// SetJitter sets the upper limit of the random delay before registry writes and reports, for all
// processes.
func SetJitter(ctx context.Context, s *storage.Client, limit time.Duration) error {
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
