package run

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addedOrRemovedServices returns the services that the release adds or removes.
func (r *Record) addedOrRemovedServices() []string { return slices.Concat(r.plan.Add, r.plan.Remove) }

// currentDeployment returns the deployment of the present step.
func (r *Record) currentDeployment(ch *sdk.Channel) Deployment {
	step := r.Step()
	d := Deployment{
		Channel: r.Channel, Release: r.plan.Release, Color: step.Color, Stage: r.Stage, Restore: step.Phase == plan.Restoring, Fence: r.Revision,
		Add: r.plan.Add, Remove: r.plan.Remove,
	}
	if d.Restore {
		d.Add, d.Remove = d.Remove, d.Add
	}
	d.Services = r.plan.Deploy.Services
	if len(d.Services) == 0 {
		d.Services = ch.Services
	}
	d.Services = append(excludeStrings(d.Services, r.addedOrRemovedServices()), d.Add...)
	if c := r.plan.Deploy.Controller; c != nil {
		if d.Versions = maps.Clone(c.To); d.Restore {
			d.Versions = maps.Clone(c.From)
		}
	} else if d.Restore {
		d.Versions = maps.Clone(r.Facts.Before)
		maps.DeleteFunc(d.Versions, func(service, version string) bool { return version == "" || !slices.Contains(d.Services, service) })
	}
	return d
}

// deploymentTarget returns the conditions for the end of a deployment.
func (r *Record) deploymentTarget(d Deployment) store.Deployment {
	want := store.Deployment{Warm: r.plan.Deploy.Warm, Services: d.Services, Absent: d.Remove}
	switch {
	case r.plan.Deploy.Controller != nil: // the versions show which processes need no restart
		want.Services, want.Versions = nil, d.Versions
		want.Absent = excludeStrings(r.addedOrRemovedServices(), slices.Collect(maps.Keys(d.Versions)))
	case r.State.Rollback:
		want.Versions = d.Versions
		// A service needs new processes unless its version shows that it has the old code.
		want.Services = slices.DeleteFunc(slices.Clone(d.Services), func(service string) bool {
			after, isKnown := r.Facts.After[service]
			return d.Versions[service] != "" && isKnown && d.Versions[service] != after
		})
	case r.Step().Phase == plan.Deploying:
		want.Version = r.plan.Deploy.Version
	case d.Restore: // a service that still has the old code needs no new processes
		want.Like, want.Services = d.Color.Other(), nil
	default: // both colours must run the same version
		want.Like = d.Color.Other()
	}
	return want
}

// excludeStrings returns a copy of a list without some of its elements.
func excludeStrings(list, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(unwanted, s) })
}

// servicesOfColor returns the services that a colour has in the present step.
func (r *Record) servicesOfColor(ch *sdk.Channel, color sdk.Color) []string {
	if ch.StageOf(color) != sdk.Out {
		return excludeStrings(ch.Services, ch.LackOf(color).Services)
	}
	// The channel describes the code from before the deployment until the colour is opened.
	if r.State.Back || r.State.Rollback {
		return excludeStrings(ch.Services, r.plan.Add)
	}
	return excludeStrings(ch.Services, r.plan.Remove)
}
