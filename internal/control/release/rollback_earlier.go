package release

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// An earlier release is rolled back like the last one: its record returns from the archive, and takes the input. A new
// release with the old versions would not do, because a repeated rollback would undo that one.

// Reopening returns a runner whose [Runner.PreviewRollback] and [Runner.Rollback] undo a completed release of the archive.
func (r *Runner) Reopening(earlier *record.Record) *Runner {
	reopening := *r
	reopening.earlier = earlier
	return &reopening
}

var (
	textNotLastRelease = message.Declare("rollback.not-last", "rollback: %w: %s is not the last release of channel %s, and %s; nothing was changed; %s")
	obstacleWayBack    = message.Declare("rollback.way-back", "to undo it, apply a plan with %s")
	obstacleSeeStatus  = message.Declare("rollback.see-releases", "see \"bluegreen releases %s\"")
	obstacleController = message.Declare("rollback.controller", "a controller runs the channel")
	textAlreadyUndone  = message.Declare("rollback.already-undone", "channel %s: %w: the services have the versions from before release %s")
)

// RefuseEarlier returns the error for an earlier release that cannot be rolled back, with the plan that undoes it.
func RefuseEarlier(rec *record.Record, why message.Message) error {
	remedy := obstacleSeeStatus.New(rec.Channel)
	if fields := rec.WayBack(); fields != "" {
		remedy = obstacleWayBack.New(fields)
	}
	return textNotLastRelease.NewError(record.ErrIllegal, rec.Release(), rec.Channel, why, remedy)
}

// loadForInput returns the record that takes an input. After [Runner.Reopening], displaced is the stored record that
// must go to the archive first; otherwise it is nil.
func (r *Runner) loadForInput(ctx context.Context, channel string) (rec, displaced *record.Record, err error) {
	last, err := r.client().Load(ctx, channel, nil)
	if err != nil || r.earlier == nil || last.Summary().IsSameRelease(r.earlier.Summary()) {
		return last, nil, err
	}
	p, err := r.readPast(ctx, channel)
	if err != nil {
		return nil, nil, err
	}
	own := r.earlier.Summary()
	if err := checkMayReopen(p, r.earlier); err != nil {
		return nil, nil, err
	}
	switch {
	case last.ParsedPlan().Deploy.Controller != nil:
		return nil, nil, RefuseEarlier(r.earlier, obstacleController.New())
	case !last.State.Over():
		return nil, nil, textOtherRelease.NewError(channel, record.ErrRuns, last.Release())
	}
	versions := map[string]string{}
	for _, e := range slices.Backward(p) {
		for _, service := range e.Services {
			if e.isCompleted() && !own.Changes(service.Name) && service.To != "" {
				versions[service.Name] = service.To
			}
		}
	}
	return r.earlier.Reopened(last, versions), last, nil
}

// checkMayReopen returns an error unless the archive allows the rollback of an earlier release. The processes decide later.
func checkMayReopen(p past, rec *record.Record) error {
	own := rec.Summary()
	if e := p.find(func(e *archiveEntry) bool { return e.is(own) }); e != nil && e.IsTakenBack() { // during a wait
		return textAlreadyUndone.NewError(rec.Channel, ErrUnchanged, rec.Release())
	}
	if p.isNewestOfChannel(own) { // only the rollback of an older release has sent it to the archive
		return nil
	}
	if why := rec.ObstacleToReopening(); !why.IsZero() {
		return RefuseEarlier(rec, why)
	}
	for _, later := range p.successors(own) {
		if later.Version != own.Service(later.Service).From {
			return RefuseEarlier(rec, later.Message())
		}
	}
	return nil
}

// isNewestOfChannel reports whether no other release of its channel has begun after a release.
func (p past) isNewestOfChannel(s record.Summary) bool {
	return p.find(func(e *archiveEntry) bool { return e.Channel == s.Channel && e.Began.After(s.Began) }) == nil
}

var warnLaterRelease = message.Declare("rollback.later-release",
	"release %s of channel %s, by %s, has changed %s since then; that service may need the code that this rollback removes")

// addLaterReleases adds a warning for each later release in force that has changed a direct caller, producer or consumer
// of the services of a completed release.
func (r *Runner) addLaterReleases(ctx context.Context, rec *record.Record, p *RollbackPreview) {
	if rec.State.Status != record.Completed {
		return
	}
	all, _ := r.readPast(ctx, rec.Channel) // a warning must not block the way back
	own := rec.Summary()
	isLater := func(e *archiveEntry) bool { return e != nil && e.isCompleted() && e.Ended.After(own.Ended) }
	if all.find(isLater) == nil {
		return
	}
	reports, _ := r.store.Agents(ctx) // it returns the readable ones
	for _, neighbor := range reporting.DirectNeighbors(reports, rec.ChangedServices()) {
		if e := all.inForce(neighbor); isLater(e) {
			p.warn(warnLaterRelease.New(e.Release, e.Channel, e.By, e.Service(neighbor)))
			p.NeedsConfirmation = !all.isNewestOfChannel(own)
		}
	}
}
