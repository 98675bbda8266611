package record

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ServiceChange is what a release does to one service. All kinds of plans are translated into it.
type ServiceChange struct {
	// From is the version before the release, and To the wanted one. A version is "" while it is unknown.
	From, To string
	// IsChanged is false for a service that belongs to its team. From and To then have its last known version.
	IsChanged bool
	// IsNew means that the service did not run before the release, and IsRemoved that it must not run after it.
	IsNew, IsRemoved bool
}

// Version returns the version that the service has in the old or the new code.
func (c ServiceChange) Version(code Code) string {
	if code == NewCode {
		return c.To
	}
	return c.From
}

// isAbsentIn reports whether the old or the new code lacks the service.
func (c ServiceChange) isAbsentIn(code Code) bool {
	if code == NewCode {
		return c.IsRemoved
	}
	return c.IsNew
}

// hasDistinctVersions reports whether the version of a process tells the old code from the new.
func (c ServiceChange) hasDistinctVersions() bool { return VersionPair{c.From, c.To}.isDistinct() }

// ChangeOf returns what the release does to a service.
func (r *Record) ChangeOf(service string) ServiceChange {
	c := ServiceChange{From: r.Facts.Before[service], IsRemoved: slices.Contains(r.plan.Remove, service)}
	comesOrGoes := c.IsRemoved || slices.Contains(r.plan.Add, service)
	c.IsNew = comesOrGoes && !r.hasRunBefore(service)
	switch d := r.plan.Deploy; {
	case d.Controller != nil:
		c.From, c.To = d.Controller.From[service], d.Controller.To[service]
		c.IsChanged = r.namesService(service) || c.To != c.From
	case r.ListsVersions():
		c.To = cmp.Or(d.Versions[service], r.Facts.Inherited.Changes[service].From, c.From)
		c.IsChanged = c.To != c.From
	default: // only the script knows the version, until its processes report it
		c.To = cmp.Or(r.Facts.After[service], d.Version)
		c.IsChanged = r.namesService(service)
	}
	c.IsChanged = c.IsChanged || comesOrGoes
	switch {
	case c.IsRemoved:
		c.To = ""
	case !c.IsChanged:
		c.From = cmp.Or(r.Facts.Patched[service], c.From)
		c.To = c.From
	}
	return c
}

// ListsVersions reports whether the plan has deploy.versions.
func (r *Record) ListsVersions() bool { return r.plan.Deploy.Versions != nil }

// namesService reports whether a plan without deploy.versions deploys a service. If it names none, it deploys
// those that the channel has until the release is completed.
func (r *Record) namesService(service string) bool {
	if !r.plan.Deploys(service) {
		return false
	}
	_, isInOldCode := r.Facts.Before[service]
	_, isInNewCode := r.Facts.After[service]
	isRecorded := isInOldCode || isInNewCode
	return isRecorded || r.Facts.After == nil || !r.wasCompleted()
}

func (r *Record) wasCompleted() bool {
	return slices.ContainsFunc(r.Log, func(c Change) bool { return c.Status == Completed })
}

// hasRunBefore reports whether a service that the plan adds or removes had processes before the release.
func (r *Record) hasRunBefore(service string) bool {
	version, isRecorded := r.Facts.Before[service]
	switch controller := r.plan.Deploy.Controller; {
	case controller != nil:
		return controller.From[service] != ""
	case slices.Contains(r.plan.Remove, service):
		return isRecorded || r.Facts.Before == nil
	case slices.Contains(r.Facts.External, service): // its guard reports before it has an instance
		return version != ""
	}
	return isRecorded
}

// AddedOrRemovedServices returns the services that the release adds to the channel or removes from it.
func (r *Record) AddedOrRemovedServices() []string { return slices.Concat(r.plan.Add, r.plan.Remove) }

// DeploysService reports whether the release changes the code of a service.
func (r *Record) DeploysService(service string) bool { return r.ChangeOf(service).IsChanged }

// IsLeftToItsTeam reports whether a service may change its version during the release. A controller sets the
// versions of all services.
func (r *Record) IsLeftToItsTeam(service string) bool {
	return r.plan.Deploy.Controller == nil && !r.DeploysService(service)
}

// DeployedServices returns the changed services of the channel, without those that the plan adds or removes.
func (r *Record) DeployedServices(ch *sdk.Channel) []string {
	ordered := ch.Services
	if named := r.plan.Deploy.Services; len(named) > 0 {
		ordered = named
	}
	return slices.DeleteFunc(Without(ordered, r.AddedOrRemovedServices()), func(service string) bool {
		return !ch.Has(service) || !r.DeploysService(service)
	})
}

// Reverts reports whether each service that the release deploys returns to the version that the last release has
// replaced. last may be nil.
func (r *Record) Reverts(last *Record, ch *sdk.Channel) bool {
	deployed := r.DeployedServices(ch)
	return last != nil && len(deployed) > 0 && !slices.ContainsFunc(deployed, func(service string) bool {
		was := last.ChangeOf(service)
		return !was.hasDistinctVersions() || r.ChangeOf(service).To != was.From
	})
}

// UnchangedServices returns the services of the channel that keep their code and their configuration.
func (r *Record) UnchangedServices(ch *sdk.Channel) []string {
	return slices.DeleteFunc(slices.Clone(ch.Services), r.ChangesService)
}

// KnownServices returns the services that the plan names or the release has seen, sorted.
func (r *Record) KnownServices() []string {
	all := slices.Concat(r.AddedOrRemovedServices(), r.plan.Deploy.Services)
	controller := cmp.Or(r.plan.Deploy.Controller, &plan.Controller{})
	for _, versions := range []map[string]string{r.Facts.Before, r.Facts.After, r.plan.Deploy.Versions, controller.From, controller.To} {
		all = slices.AppendSeq(all, maps.Keys(versions))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// versionsOf returns the known versions of services in the old or the new code.
func (r *Record) versionsOf(services []string, code Code) map[string]string {
	versions := map[string]string{}
	for _, service := range services {
		if version := r.ChangeOf(service).Version(code); version != "" {
			versions[service] = version
		}
	}
	return versions
}

// Without returns a copy of a list without some of its elements.
func Without(list, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(unwanted, s) })
}

// selectServices returns a copy of a list with the services that meet a condition.
func selectServices(services []string, isSelected func(service string) bool) []string {
	return slices.DeleteFunc(slices.Clone(services), func(service string) bool { return !isSelected(service) })
}
