package steps

import (
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	textCrossingMessages = message.Declare("migration.crossing", "%s sends to group %s of %s, which is not migrated")
	textForeignMessages  = message.Declare("migration.foreign", "%s sends to group %s of %s, which follows channel %s")
	textAskMigration     = message.Declare("migration.question", "the old code would get the messages of the new code: %s; promote accepts that, and so does messages: {migrate: false} in a plan")
	textGroupObstacle    = message.Declare("migration.obstacle", "group %s: %s")
	textNoMigration      = message.Declare("migration.no-option", "this program needs the option run.WithMigration")
	textTakesOver        = message.Declare("migration.replacement", "a release that replaces another one migrates no groups")
)

// Migration gives the subscriptions of a channel a consumer group for each colour. It returns the base groups that
// it has migrated, and an error for the others. If checkedGroups names base groups, it migrates only those, and only if it
// can copy their settings and no consumer would miss their dead letters.
type Migration func(ctx context.Context, s *store.Store, channel string, checkedGroups ...string) (groups []string, err error)

// questionError ends a step with a question to an operator.
type questionError struct{ event response.Event }

func (e questionError) Error() string { return e.event.Sentence() }

// migrateGroups does the migration of the plan. It returns a [questionError] if a changed service sends to a changed
// consumer whose group stays shared, or keeps another channel. Other failures are only logged: no message is lost in such a group.
func (e *Executor) migrateGroups(ctx context.Context, rec *record.Record) error {
	p := rec.ParsedPlan()
	if !p.Messages.Migrate {
		return nil
	}
	ch, reports := e.ReadReports(ctx, rec.Channel)
	if ch == nil {
		return nil
	}
	// The rekey comes first, because a new group follows the same channel as the other groups of its service.
	foreign, rekeyObstacle, err := e.tryRekey(ctx, rec, ch, reports)
	if err != nil {
		e.Log.Warn("release: cannot check whether consumer groups follow another channel; run bluegreen lint", "channel", rec.Channel, "error", err)
	}
	shared, obstacles := e.tryMigration(ctx, rec, preflight.PendingGroups(p, ch, reports, rec.ChangesService))
	left, obstacles := slices.Concat(foreign, shared), message.Join(rekeyObstacle, obstacles)
	if len(left) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	var names []string
	var crossings []message.Message
	for _, g := range left {
		names = append(names, g.Name)
		switch senders := strings.Join(preflight.ChangedSenders(ch, reports, g.Name, rec.ChangesService), ", "); {
		case senders == "" || !rec.ChangesService(g.Service):
		case g.Channel != "":
			crossings = append(crossings, textForeignMessages.New(senders, g.Name, g.Service, g.Channel))
		default:
			crossings = append(crossings, textCrossingMessages.New(senders, g.Name, g.Service))
		}
	}
	if len(crossings) > 0 && asksAboutMigration(rec) {
		reason := textAskMigration.New(message.Join(message.Join(crossings...), obstacles))
		return questionError{response.Event{Kind: response.Asked, Cause: response.Unmigrated, Reason: reason}}
	}
	e.Log.Warn("release: consumer groups are not migrated, so the old code may get the messages of the new code; remove the obstacle before the next release",
		"channel", rec.Channel, "groups", names, "reason", obstacles.String())
	return nil
}

// tryMigration migrates the groups that have no obstacle. It returns the groups that are left, and the reasons.
func (e *Executor) tryMigration(ctx context.Context, rec *record.Record, pending []preflight.PendingGroup) (left []preflight.PendingGroup, reasons message.Message) {
	var selected []string
	for _, g := range pending {
		if g.Obstacle.IsZero() {
			selected = append(selected, g.Name)
		} else {
			reasons = message.Join(reasons, textGroupObstacle.New(g.Name, g.Obstacle))
		}
	}
	switch {
	case len(selected) == 0:
		return pending, reasons
	case rec.Machine().Fences(rec.State):
		return pending, message.Join(reasons, textTakesOver.New())
	case e.Migrate == nil:
		return pending, message.Join(reasons, textNoMigration.New())
	case !rec.ParsedPlan().MigratesByDefault():
		selected = nil // all groups, without the checks
	}
	migrated, err := e.Migrate(ctx, e.Store, rec.Channel, selected...)
	if len(migrated) > 0 {
		e.Log.Debug("release: migrated consumer groups", "channel", rec.Channel, "groups", migrated)
	}
	// Without an error, the other selected groups need no migration: they are being retired, or an operator was faster.
	isDone := func(g preflight.PendingGroup) bool {
		return slices.Contains(migrated, g.Name) || err == nil && g.Obstacle.IsZero()
	}
	if err != nil {
		reasons = message.Join(reasons, oneLine(err))
	}
	return slices.DeleteFunc(pending, isDone), reasons
}

// oneLine returns the text of an error without line breaks.
func oneLine(err error) message.Message {
	return message.OfError(err).Abridge(strings.ReplaceAll(err.Error(), "\n", "; "))
}

// asksAboutMigration reports whether the release may wait for an operator in its first step. Users wait for a fix, and
// other teams wait for a release of the controller.
func asksAboutMigration(rec *record.Record) bool {
	isAnswered := slices.ContainsFunc(rec.Log, func(c record.Change) bool { return c.Input == record.Continue })
	return !rec.IsUrgent() && !isAnswered && rec.ParsedPlan().Deploy.Controller == nil
}
