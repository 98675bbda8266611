package run

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Migration gives the subscriptions of a channel a consumer group for each colour. It returns the base groups that
// it has migrated, and an error for the others.
type Migration func(ctx context.Context, s *store.Store, channel string) (groups []string, err error)

// WithMigration sets the function for [plan.Messages.Migrate]. Pass Migrate of package mq/handover. Without it, the runner
// only names the groups that are not migrated.
func WithMigration(m Migration) Option { return optionFunc(func(r *Runner) { r.migrate = m }) }

// migrateSubscriptions does the migration of the plan. A failure does not stop the release, which may bring an
// urgent fix: no message is lost in a group that is not migrated.
func (r *Runner) migrateSubscriptions(ctx context.Context, rec *Record) {
	const consequence = "release: consumer groups are not migrated, so the old code may get the messages of the new code; "
	var pending []string
	if ch, reports := r.readChannelReports(ctx, rec.Channel); ch != nil {
		for _, w := range difference.Compare(ch, reports, nil).Work() {
			if w.NeedsMigration() {
				pending = append(pending, w.Name)
			}
		}
	}
	switch {
	case len(pending) == 0:
	case !rec.plan.Messages.Migrate:
		r.log.Warn(consequence+"add messages: {migrate: true} to the plan", "channel", rec.Channel, "groups", pending)
	case r.migrate == nil:
		r.log.Warn(consequence+"this program needs the option run.WithMigration", "channel", rec.Channel, "groups", pending)
	default:
		groups, err := r.migrate(ctx, r.store, rec.Channel)
		if len(groups) > 0 {
			r.log.Info("release: migrated consumer groups", "channel", rec.Channel, "groups", groups)
		}
		if err != nil && ctx.Err() == nil {
			r.log.Warn(consequence+"run bluegreen mq prepare and bluegreen mq commit", "channel", rec.Channel, "error", err)
		}
	}
}

// readChannelReports returns the rules of a channel and its readable reports. It returns nil if it cannot read the rules.
func (r *Runner) readChannelReports(ctx context.Context, channel string) (*sdk.Channel, []sdk.Report) {
	ch, err := r.loadChannel(ctx, channel)
	if err != nil {
		return nil, nil
	}
	reports, _ := r.store.ChannelReports(ctx, ch)
	return ch, reports
}
