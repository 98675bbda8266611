package run

import (
	"context"
	"maps"
	"slices"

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

// skipsStep reports whether the step would only keep users on code that serves nothing.
func (r *Record) skipsStep(step plan.Step) bool {
	return step.Kind == plan.Share && (step.Phase == plan.Draining && r.isFix() || step.Phase == plan.Ramping && r.Facts.SkipsRamp)
}

// isRampUseless reports whether a fix must get all traffic at once, because the old colour still has no
// process of a mended service. In a ramp, its requests would fail or mix old and new code.
func (r *Record) isRampUseless(st *store.Status) bool {
	old := serviceVersions(st, r.First().Other())
	return st.Unreadable == "" && slices.ContainsFunc(r.deployedServices(st.Channel), func(service string) bool {
		_, isUp := old[service]
		return !isUp && r.staysDown(service, OldCode)
	})
}

// servicesWithoutProcess returns the services that a serving colour should have, and has no process of.
func (r *Record) servicesWithoutProcess(st *store.Status, color sdk.Color) []string {
	if st.Unreadable != "" || st.Channel.StageOf(color) == sdk.Out {
		return nil
	}
	running := serviceVersions(st, color)
	return slices.DeleteFunc(excludeStrings(st.Channel.Services, r.addedOrRemovedServices()), func(service string) bool {
		_, isUp := running[service]
		n, isSet := r.replicas(service, color)
		return isUp || isSet && n == 0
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
	st, err := r.fencedStore(rec).Status(ctx, rec.Channel)
	if err != nil {
		return err
	}
	down, count := map[string]string{}, map[sdk.Color]int{}
	for _, color := range sdk.Colors {
		absent := rec.servicesWithoutProcess(st, color)
		if len(absent) == 0 {
			continue
		}
		known, err := r.lastKnownVersions(ctx, b, color)
		if err != nil {
			return err
		}
		other := serviceVersions(st, color.Other())
		for _, service := range absent {
			if _, runsElsewhere := other[service]; runsElsewhere && !rec.deploysService(service) {
				continue // the release would drain its last processes
			}
			if version, hasRun := known[service]; hasRun {
				down[service] = version
				count[color]++
				r.log.Warn("release: a service is down; the release begins without its processes", "channel", rec.Channel, "service", service, "color", color)
			}
		}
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
