package store

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// prepareFirstShare prepares the publish of next, if a colour gets its first share with it. It waits
// until all processes have converged. Then the colour's consumers take over their groups, in a
// publish of its own: otherwise the other colour would handle the first messages of its requests.
// It raises the revision of next accordingly.
func (r *operation) prepareFirstShare(ctx context.Context, next *sdk.Channel) error {
	for _, c := range sdk.Colors {
		if r.doc.Share.Of(c) > 0 || next.Share.Of(c) == 0 {
			continue
		}
		if err := r.awaitConverged(ctx); err != nil {
			return err
		}
		if r.doc.Stage.Of(c) != sdk.Registered || !r.hasConsumers(c) {
			continue
		}
		consuming := nextRevision(r.doc.Channel)
		consuming.Stage = consuming.Stage.With(c, sdk.Consuming)
		if err := r.publish(ctx, consuming, nil, "consumers of "+c.String()+" join"); err != nil {
			return err
		}
		if err := r.awaitConverged(ctx); err != nil {
			return err
		}
		next.Revision = r.doc.Revision + 1
	}
	return nil
}

// reportsOf returns the last reports of the colour's processes.
func (r *operation) reportsOf(color sdk.Color) (reports []sdk.Report) {
	isOwn := fleet.OfColor(r.doc.Channel, color)
	r.roster.With(func(ro *roster.Roster) {
		present, _ := ro.Present()
		for _, m := range present {
			if isOwn(m.Report.Identity) {
				reports = append(reports, m.Report)
			}
		}
	})
	return reports
}

func (r *operation) hasConsumers(color sdk.Color) bool {
	return slices.ContainsFunc(r.reportsOf(color), func(rep sdk.Report) bool { return slices.Contains(rep.Caps, sdk.KindMQ) })
}

// warnOfBacklog says which consumer groups a colour that is being opened takes over with its first
// share. Before the first migration, there are no groups of a colour.
func (r *operation) warnOfBacklog(color sdk.Color) {
	var groups []string
	for _, rep := range r.reportsOf(color) {
		for _, c := range rep.Messages.Consumers {
			if rep.Messages.Epoch > 0 {
				groups = append(groups, c.Group)
			}
		}
	}
	if slices.Sort(groups); len(groups) > 0 {
		r.emit(Warned{r.doc.Name, fmt.Sprintf("with its first share, however small, %s gets the whole backlog of its groups of %s; bluegreen mq status %s shows it",
			color, strings.Join(slices.Compact(groups), ", "), r.doc.Name)})
	}
}
