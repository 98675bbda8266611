package run

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addedOrRemovedServices returns the services that the release adds or removes.
func (r *Record) addedOrRemovedServices() []string { return slices.Concat(r.plan.Add, r.plan.Remove) }

// deploysService reports whether the plan changes the code of a service.
func (r *Record) deploysService(service string) bool {
	named := r.plan.Deploy.Services
	return len(named) == 0 && !r.plan.IsConfigOnly() || slices.Contains(named, service) || slices.Contains(r.addedOrRemovedServices(), service)
}

// deployedServices returns the services that the plan deploys, and that the old and the new code both have.
func (r *Record) deployedServices(ch *sdk.Channel) []string {
	if named := r.plan.Deploy.Services; len(named) > 0 || r.plan.IsConfigOnly() {
		return excludeStrings(named, r.addedOrRemovedServices())
	}
	return excludeStrings(ch.Services, r.addedOrRemovedServices())
}

// deployments returns the calls of the deployer that give a colour the code that it should run: at
// most one that restores old code, and then at most one that installs new code.
func (r *Record) deployments(ch *sdk.Channel, color sdk.Color) []Deployment {
	if r.plan.IsConfigOnly() {
		return nil
	}
	code := r.Code.Of(color)
	install := Deployment{Channel: r.Channel, Release: r.plan.Release, Color: color, Stage: r.Stage, Fence: r.Revision}
	restore := install
	restore.Restore = true
	switch {
	case code.Wants == NewCode:
		install.Services, install.Add, install.Remove = append(r.deployedServices(ch), r.plan.Add...), r.plan.Add, r.plan.Remove
	case code.Runs != OldCode:
		restore.Services, restore.Add, restore.Remove = append(r.deployedServices(ch), r.plan.Remove...), r.plan.Remove, r.plan.Add
	}
	restore.Services = append(restore.Services, excludeStrings(code.Unknown, slices.Concat(install.Services, restore.Services, r.addedOrRemovedServices()))...)
	if c := r.plan.Deploy.Controller; c != nil { // one call has the versions of all services
		if install.Versions, restore.Versions = maps.Clone(c.To), maps.Clone(c.From); code.Wants == NewCode {
			return []Deployment{install}
		}
		return []Deployment{restore}
	}
	restore.Versions = maps.Clone(r.Facts.Before)
	maps.DeleteFunc(restore.Versions, func(service, version string) bool {
		return version == "" || !slices.Contains(restore.Services, service)
	})
	return slices.DeleteFunc([]Deployment{restore, install}, func(d Deployment) bool { return len(d.Services)+len(d.Remove) == 0 })
}

// expectedCode returns the conditions under which a colour runs the code that it should run.
func (r *Record) expectedCode(color sdk.Color) store.Deployment {
	wants, other := r.Code.Of(color).Wants, r.Code.Of(color.Other())
	var want store.Deployment
	for _, service := range slices.Sorted(maps.Keys(r.Facts.Down)) {
		if r.staysDown(service, wants) {
			want.Optional = append(want.Optional, service)
		}
	}
	switch c := r.plan.Deploy.Controller; {
	case c != nil && wants == NewCode:
		want.Versions = c.To
	case c != nil:
		want.Versions = c.From
	case other.Runs == wants && !other.IsRejected:
		want.Like = color.Other()
	case wants == NewCode:
		want.Services, want.Version = r.plan.Deploy.Services, r.plan.Deploy.Version
	default:
		want.Versions = maps.Clone(r.Facts.Before)
		maps.DeleteFunc(want.Versions, func(service, _ string) bool { return !r.deploysService(service) })
	}
	return want
}

// deploymentTarget returns the conditions for the end of one call of the deployer. A service needs new
// processes unless its version proves that it has the right code.
func (r *Record) deploymentTarget(d Deployment) store.Deployment {
	want := r.expectedCode(d.Color)
	want.Warm, want.Services, want.Absent = r.plan.Deploy.Warm, d.Services, d.Remove
	switch {
	case r.plan.Deploy.Controller != nil: // its versions are derived from the code
		want.Services, want.Absent = nil, excludeStrings(r.addedOrRemovedServices(), slices.Collect(maps.Keys(d.Versions)))
	case d.Restore:
		want.Version, want.Versions = "", d.Versions
		want.Services = slices.DeleteFunc(slices.Clone(d.Services), func(service string) bool {
			return r.hasDistinctVersions(service) && !slices.Contains(r.Code.Of(d.Color).Unknown, service)
		})
		if r.Code.Of(d.Color).Wants == NewCode {
			want.Absent = r.plan.Remove
		}
	}
	return want
}

// minQueueTime is the least time for which the restarts of an interrupted deployment count as queued.
const minQueueTime = time.Minute

// queuedRestarts returns how one call of the deployer rules out queued restarts: those of an interrupted
// deployment, and its own if an earlier call or a supervisor has restarted the processes. An operator and a controller
// know themselves when a deployment has ended.
func (r *Record) queuedRestarts(d Deployment, began time.Time, oldBootIDs map[string]bool) (q store.QueuedRestarts) {
	p, isInterrupted := r.plan.Deploy, r.Code.Of(d.Color).IsInterrupted
	if p.Manual || p.Controller != nil || !isInterrupted && len(d.Services) == 0 {
		return q
	}
	q.Limit = min(max(minQueueTime, r.longestDeployment()), p.Timeout/2)
	isToldByVersion := p.Version != ""
	if d.Restore {
		isToldByVersion = !slices.ContainsFunc(d.Services, func(service string) bool { return !r.hasDistinctVersions(service) })
	}
	switch {
	case !isInterrupted && p.Batches != nil: // each batch has waited for the processes that it names
		q.Services = d.Services
	case !isInterrupted || isToldByVersion:
		q.Services, q.ReplacedAt, q.OldBootIDs = d.Services, began, oldBootIDs
	}
	return q
}

// longestDeployment returns the longest time that a complete deployment of the first colour has taken; 0 if there was none.
func (r *Record) longestDeployment() (longest time.Duration) {
	step := plan.Step{Kind: plan.DeployTo, Color: r.First()}.String()
	for i, c := range r.Log {
		if i > 0 && c.Step == step && c.Input == Done && r.Log[i-1].Status == Running {
			longest = max(longest, c.At.Sub(r.Log[i-1].At))
		}
	}
	return longest
}

// hasDistinctVersions reports whether the version of a process tells the old code of a service from the new.
func (r *Record) hasDistinctVersions(service string) bool {
	before, after := r.Facts.Before[service], cmp.Or(r.Facts.After[service], r.plan.Deploy.Version)
	return before != "" && after != "" && before != after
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
	if r.Code.Of(color).Wants == OldCode {
		return excludeStrings(ch.Services, r.plan.Add)
	}
	return excludeStrings(ch.Services, r.plan.Remove)
}
