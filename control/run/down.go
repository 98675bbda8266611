package run

import (
	"context"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// staysDown reports whether a service was down before, and the code does not mend it.
func (r *Record) staysDown(service string, code Code) bool {
	_, wasDown := r.Facts.Down[service]
	return wasDown && (code != NewCode || !r.deploysService(service))
}

// isFix reports whether the release deploys a service that was down when it began.
func (r *Record) isFix() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(r.Facts.Down)), r.deploysService)
}

// skipsStep reports whether the step would only keep users on code that serves nothing, or would give the
// new code too few requests.
func (r *Record) skipsStep(step plan.Step) bool {
	if r.watch.RampPace(r.plan).Skips(step) {
		return true
	}
	return step.Kind == plan.Share && (step.Phase == plan.Draining && r.isFix() || step.Phase == plan.Ramping && r.Facts.SkipsRamp)
}

// isRampUseless reports whether a fix must get all traffic at once, because a mended service is still down on the
// old colour. In a ramp, its requests would fail or mix old and new code. Without proof, the ramp stays.
func (r *Runner) isRampUseless(ctx context.Context, rec *Record, st *store.Status) bool {
	if !rec.isFix() {
		return false
	}
	registered, err := r.findUnreportedServices(ctx, rec, st)
	if err != nil {
		r.log.Warn("release: the ramp is not skipped, because the registry cannot be read", "channel", rec.Channel, "error", err)
		return false
	}
	old := rec.serviceStates(st, rec.First().Other(), registered)
	return slices.ContainsFunc(rec.deployedServices(st.Channel), func(service string) bool {
		return old[service].Presence == fleet.Down && rec.staysDown(service, OldCode)
	})
}

// downServices returns the services that a serving colour should have, and that are down there. See
// [Record.serviceStates] for registered.
func (r *Record) downServices(st *store.Status, color sdk.Color, registered map[serviceColor]bool) []string {
	if st.Channel.StageOf(color) == sdk.Out {
		return nil
	}
	states := r.serviceStates(st, color, registered)
	return slices.DeleteFunc(excludeStrings(st.Channel.Services, r.addedOrRemovedServices()), func(service string) bool {
		n, isSet := r.replicas(service, color)
		return states[service].Presence != fleet.Down || isSet && n == 0
	})
}

// replicas returns the number of processes that the plan sets for a colour of a service.
func (r *Record) replicas(service string, color sdk.Color) (n int, isSet bool) {
	if n, isSet = r.plan.Replicas[service+"/"+color.String()]; !isSet {
		n, isSet = r.plan.Replicas[service]
	}
	return n, isSet
}

// recordDownServices records the services that have run before and are down when a release begins. A
// service that has never run is not among them, so that the first step still refuses it.
func (r *Runner) recordDownServices(ctx context.Context, b pendingRelease) error {
	rec := b.record
	if b.previousRelease != nil {
		rec.Facts.External = b.previousRelease.Facts.External
	}
	outages, err := r.findOutages(ctx, b)
	if err != nil {
		return err
	}
	down, count := map[string]string{}, map[sdk.Color]int{}
	for _, o := range outages {
		if o.runsOnOtherColor && !rec.deploysService(o.service) {
			continue // the release would drain its last processes
		}
		down[o.service] = o.version
		count[o.color]++
		r.log.Warn("release: a service is down; the release begins without its processes", "channel", rec.Channel, "service", o.service, "color", o.color)
	}
	if len(down) == 0 {
		return nil
	}
	if second := rec.First().Other(); rec.Replaces == nil && count[second] > count[rec.First()] {
		rec.BeginsWith = second // the colour that still serves must not be drained first
		rec.setPlan(rec.plan)
	}
	if rec.Facts.Down = down; rec.isFix() {
		rec.Code = rec.Code.With(rec.First(), rec.Code.Of(rec.First()).rejected())
	}
	return nil
}

// serviceOutage describes a service that has run on a colour, and is down there.
type serviceOutage struct {
	service, version string
	color            sdk.Color
	runsOnOtherColor bool
}

// findOutages asks the controller if it knows the outages, and otherwise reads the process reports.
func (r *Runner) findOutages(ctx context.Context, b pendingRelease) (all []serviceOutage, err error) {
	rec := b.record
	if reporter, ok := r.controller.(OutageReporter); ok {
		all, err = reportedOutages(ctx, reporter, rec)
		// A colour that is out may have the code of a replaced release.
		return slices.DeleteFunc(all, func(o serviceOutage) bool { return b.channelDoc.StageOf(o.color) == sdk.Out }), err
	}
	st, registered, err := r.readStatusWithLateReports(ctx, rec)
	if err != nil {
		return nil, err
	}
	for _, color := range sdk.Colors {
		absent := rec.downServices(st, color, registered)
		if len(absent) == 0 {
			continue
		}
		known, err := r.lastKnownVersions(ctx, b, color)
		if err != nil {
			return nil, err
		}
		other := rec.serviceStates(st, color.Other(), registered)
		for _, service := range absent {
			if version, hasRun := known[service]; hasRun {
				all = append(all, serviceOutage{service, version, color, other[service].Presence != fleet.Down})
			}
		}
	}
	return all, nil
}

// reportedOutages returns the outages of the services that the old code has.
func reportedOutages(ctx context.Context, reporter OutageReporter, rec *Record) (all []serviceOutage, err error) {
	down, err := reporter.DownServices(ctx)
	if err != nil || rec.plan.Deploy.Controller == nil {
		return nil, err
	}
	for _, color := range sdk.Colors {
		for _, service := range down.Of(color) {
			if version, isOld := rec.plan.Deploy.Controller.From[service]; isOld {
				all = append(all, serviceOutage{service, version, color, !slices.Contains(down.Of(color.Other()), service)})
			}
		}
	}
	return all, nil
}

// recordLaterOutages records the services whose old code has gone down during the release of a
// controller, and that no colour serves. They would block each further step and the abort, and so the fix.
func (r *Runner) recordLaterOutages(ctx context.Context, rec *Record) {
	reporter, ok := r.controller.(OutageReporter)
	if !ok {
		return
	}
	outages, _ := reportedOutages(ctx, reporter, rec) // after an error, the next change of the release asks again
	for _, o := range outages {
		if !o.runsOnOtherColor && (rec.Code.Of(o.color).Runs == OldCode || !rec.deploysService(o.service)) {
			down := map[string]string{o.service: o.version}
			maps.Copy(down, rec.Facts.Down)
			rec.Facts.Down = down
		}
	}
}

// lastKnownVersions returns the services that earlier releases have seen on a colour, with their versions.
func (r *Runner) lastKnownVersions(ctx context.Context, b pendingRelease, color sdk.Color) (map[string]string, error) {
	known := map[string]string{}
	if last := b.previousRelease; last != nil {
		maps.Copy(known, last.Facts.Down)
		maps.Copy(known, last.Facts.Before)
		if last.Code.Of(color).Runs == NewCode {
			maps.Copy(known, last.Facts.After)
		}
	}
	entries, err := r.store.History(ctx, b.record.Channel)
	for _, e := range entries {
		if ch, err := e.Channel(); err == nil && ch.Versions != nil {
			maps.Copy(known, ch.Versions.Of(color))
		}
	}
	return known, err
}
