package steps

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var textKeepsChannel = message.Declare("migration.keeps-channel", "a rollback or a release that replaces another one does not change the channel of a group")

// Rekey makes the migrated groups of services follow a channel. It returns when the processes know that.
type Rekey func(ctx context.Context, s *store.Store, channel string, services ...string) error

// tryRekey makes the groups of [preflight.ForeignGroups] follow the channel of the release. It returns the groups that
// are left, and the reason. The error says why the channels of the groups are unknown.
func (e *Executor) tryRekey(ctx context.Context, rec *record.Record, ch *sdk.Channel, reports []sdk.Report) (left []preflight.PendingGroup, reason message.Message, err error) {
	if !slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Messages.Epoch > 0 }) {
		return nil, reason, nil // no group was ever migrated
	}
	channels, err := e.Store.GroupChannels(ctx)
	if err != nil {
		return nil, reason, err
	}
	foreign := preflight.ForeignGroups(rec.ParsedPlan(), ch, reports, channels, rec.ChangesService)
	switch {
	case len(foreign) == 0:
		return nil, reason, nil
	case rec.Replaces != nil || rec.State.IsRollback() || rec.Machine().Fences(rec.State):
		return foreign, textKeepsChannel.New(), nil
	case e.Rekey == nil:
		return foreign, textNoMigration.New(), nil
	}
	var services, groups []string
	for _, g := range foreign { // sorted by service
		services, groups = append(services, g.Service), append(groups, g.Name)
	}
	if err := e.Rekey(ctx, e.Store, rec.Channel, slices.Compact(services)...); err != nil {
		return foreign, oneLine(err), nil
	}
	e.Log.Info("release: consumer groups now follow the colours of this channel", "channel", rec.Channel, "groups", groups)
	return nil, reason, nil
}
