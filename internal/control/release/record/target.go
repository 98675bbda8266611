package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Deployment describes one call of a deployer.
type Deployment struct {
	Channel string    `json:"channel"`
	Release string    `json:"release"`
	Color   sdk.Color `json:"color"`
	// Services lists the services to deploy, including those of Add.
	Services []string `json:"services"`
	// Add lists the services that the previous code does not have, and Remove the services to stop.
	// With Restore, they are the reverse of the plan's.
	Add    []string `json:"add,omitempty"`
	Remove []string `json:"remove,omitempty"`
	// Versions has the version to install for each of Services. If the plan lacks deploy.versions, it has only the
	// versions to restore. For a [Controller], it has the version of every service that the colour must run.
	Versions map[string]string `json:"versions,omitempty"`
	// Stage is the stage of the plan; empty if the plan has no stages.
	Stage string `json:"stage,omitempty"`
	// Restore means that the deployment must install the code from before the release.
	Restore bool `json:"restore,omitempty"`
	// Witness means that the runner restores the old code by itself, while the new code serves on the other colour.
	// The deployment must then change nothing that both colours share, such as a schema. It may refuse with an error.
	Witness bool `json:"witness,omitempty"`
	// Fence is the revision of the release that requests the deployment. It grows with each
	// deployment and with each other change of the release. A deployment with a lower fence than a
	// later one is outdated and must stop.
	Fence int64 `json:"fence,omitempty"`
	// Processes lists the processes to restart if the plan has batches. Otherwise it is empty, and
	// all processes of the colour restart.
	Processes []store.Restarting `json:"processes,omitempty"`
}

// Deployments returns the calls of the deployer that give a colour the code that it should run. That is one call,
// unless a script must restore some services and install others, and does not get the new versions from the plan.
func (r *Record) Deployments(ch *sdk.Channel, color sdk.Color) []Deployment {
	if r.plan.IsConfigOnly() {
		return nil
	}
	code := r.Code.Of(color)
	var changed []string
	if code.Wants == NewCode || code.Runs != OldCode {
		changed = slices.Concat(r.DeployedServices(ch), r.AddedOrRemovedServices())
	}
	others := selectServices(Without(code.Unknown, slices.Concat(changed, r.AddedOrRemovedServices())), ch.Has)
	whole := r.newDeployment(ch, color, code.Wants, slices.Concat(changed, others))
	calls := []Deployment{whole}
	switch {
	case r.plan.Deploy.Controller != nil:
		whole.Versions = r.ExpectedCode(color).Versions
		return []Deployment{whole}
	case !r.ListsVersions() && code.Wants == NewCode:
		install := r.newDeployment(ch, color, NewCode, changed)
		install.Versions = nil
		calls = []Deployment{r.newDeployment(ch, color, OldCode, others), install}
	}
	return slices.DeleteFunc(calls, IsEmptyDeployment)
}

// IsEmptyDeployment reports whether a call of the deployer has nothing to install and nothing to stop.
func IsEmptyDeployment(d Deployment) bool { return len(d.Services)+len(d.Versions)+len(d.Remove) == 0 }

// newDeployment returns the call that gives some services of a colour the old or the new code.
func (r *Record) newDeployment(ch *sdk.Channel, color sdk.Color, code Code, services []string) Deployment {
	d := Deployment{Channel: r.Channel, Release: r.plan.Release, Color: color, Stage: r.Stage, Fence: r.Revision}
	d.Restore = code != NewCode
	d.Witness = r.State.route() == witnessing
	for _, service := range services {
		c := r.ChangeOf(service)
		if c.isAbsentIn(code) {
			d.Remove = append(d.Remove, service)
			continue
		}
		d.Services = append(d.Services, service)
		isOnlyOnOtherColor := slices.Contains(r.plan.Add, service) && !ch.HasOn(service, color)
		if c.IsNew || c.IsRemoved || isOnlyOnOtherColor {
			d.Add = append(d.Add, service)
		}
	}
	d.Versions = r.versionsOf(d.Services, code)
	return d
}

// ExpectedCode returns the conditions under which a colour runs the code that it should run.
func (r *Record) ExpectedCode(color sdk.Color) store.Deployment {
	code := r.Code.Of(color)
	other := r.Code.Of(color.Other())
	var want store.Deployment
	for _, service := range slices.Sorted(maps.Keys(r.Facts.Down)) {
		if r.StaysDown(service, code.Wants) {
			want.Optional = append(want.Optional, service)
		}
	}
	knowsVersions := r.ListsVersions() || r.plan.Deploy.Controller != nil
	switch isOnOtherColor := other.Runs == code.Wants && !other.IsRejected; {
	case !knowsVersions && isOnOtherColor:
		want.Like = color.Other()
	case !knowsVersions && code.Wants == NewCode:
		want.Services = r.plan.Deploy.Services
		want.Version = r.plan.Deploy.Version
	default:
		want.Versions = r.versionsOf(slices.DeleteFunc(r.KnownServices(), r.IsLeftToItsTeam), code.Wants)
	}
	return want
}

// DeploymentTarget returns the conditions for the end of one call of the deployer. A service needs new
// processes unless their version or their age proves that they have the right code.
func (r *Record) DeploymentTarget(d Deployment) store.Deployment {
	want := r.ExpectedCode(d.Color)
	want.Warm = r.plan.Deploy.Warm
	want.Absent = r.AbsentServices(d.Color)
	if r.plan.Deploy.Controller != nil { // its versions are derived from the code
		return want
	}
	want.Proof = r.proofOfCode(d)
	want.Services = Without(d.Services, want.Proof.ByVersion)
	switch {
	case r.ListsVersions():
		maps.Copy(want.Versions, d.Versions)
	case d.Restore:
		want.Version = ""
		want.Versions = d.Versions
	}
	return want
}

// AbsentServices returns the services of the channel that the wanted code of a colour lacks.
func (r *Record) AbsentServices(color sdk.Color) []string {
	return selectServices(r.AddedOrRemovedServices(), func(service string) bool {
		return r.ChangeOf(service).isAbsentIn(r.Code.Of(color).Wants)
	})
}

// ServicesOfColor returns the services that a colour has in the present step.
func (r *Record) ServicesOfColor(ch *sdk.Channel, color sdk.Color) []string {
	if ch.StageOf(color) != sdk.Out {
		return Without(ch.Services, ch.LackOf(color).Services)
	}
	// The channel describes the code from before the deployment until the colour is opened.
	return Without(ch.Services, r.AbsentServices(color))
}

// AwaitsStartOf reports whether a deployment of a colour must bring up a process of a service.
func (r *Record) AwaitsStartOf(service string, color sdk.Color) bool {
	c := r.ChangeOf(service)
	wants := r.Code.Of(color).Wants
	if n, isSet := r.replicas(service, color); isSet && n == 0 || r.StaysDown(service, wants) {
		return false
	}
	return c.IsChanged && !c.isAbsentIn(wants)
}
