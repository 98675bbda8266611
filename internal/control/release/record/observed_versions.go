package record

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Join adds running services to the channel, as the field add of the plan does.
func (r *Record) Join(services []string) {
	r.Facts.Joined = services
	r.setPlan(r.plan)
}

// RecordOldVersions records the versions of the second colour as those from before the release. A later call
// corrects those of the changed services: a release may wait for hours before its first step.
func (r *Record) RecordOldVersions(st *store.Status) {
	before := map[string]string{}
	maps.Copy(before, r.Facts.Before)
	for service, state := range r.ServiceStates(st, r.First().Other(), nil) {
		_, isRecorded := before[service]
		isRunning := state.Presence == fleet.Running
		switch {
		case state.Presence == fleet.Down, !isRunning && slices.Contains(r.plan.Add, service):
		case !isRecorded, state.Version != "" && r.DeploysService(service):
			before[service] = state.Version
		}
	}
	for service, version := range r.Facts.Down {
		before[service] = cmp.Or(before[service], version)
	}
	r.Facts.Before = before
}

// CompleteVersions follows [Record.RecordOldVersions] in a new release. It adds what a replaced release knows, and what
// the first colour runs. It returns an error if a rollback could not restore a service. last may be nil.
func (r *Record) CompleteVersions(last *Record, st *store.Status) error {
	if r.Replaces != nil {
		r.inheritVersions(last)
	}
	r.recordStrayVersions(st)
	return r.checkVersions(st)
}

// recordStrayVersions makes the first colour deploy each listed service that has its version only on the second one.
func (r *Record) recordStrayVersions(st *store.Status) {
	code := r.Code.Of(r.First())
	running := r.ServiceVersions(st, r.First())
	for _, service := range Without(slices.Sorted(maps.Keys(r.plan.Deploy.Versions)), code.Unknown) {
		c := r.ChangeOf(service)
		if version, isUp := running[service]; isUp && !c.IsChanged && version != c.To {
			code.Unknown = append(slices.Clip(code.Unknown), service)
		}
	}
	r.Code = r.Code.With(r.First(), code)
}

// RecordStatus records what the status of the channel shows after a drain, at the end of the release, or when the new
// code has been opened.
func (r *Record) RecordStatus(st *store.Status, hasOpened bool) {
	r.RecordExternalServices(st)
	if !r.State.Deployed || r.Facts.Before == nil && !r.HasPassedVerification() {
		r.RecordOldVersions(st)
	}
	r.RecordPatches(st)
	if r.State.Status == Aborting {
		r.recordUntouchedColor(st)
	}
	if !hasOpened {
		r.addDrains(st.Certificates)
		return
	}
	r.Facts.After = r.ServiceVersions(st, r.First())
	r.Facts.Differences = st.Differences[:min(len(st.Differences), MaxDifferences)]
	if slices.ContainsFunc(st.Differences, difference.ChangesSubscription) { // the old code would skip the messages that wait for a fix
		r.Facts.RollsBackByItself = false
	}
}

// RecordPatches records the versions that teams have given to their unchanged services. A service without a
// process keeps its entry.
func (r *Record) RecordPatches(st *store.Status) {
	patched := map[string]string{}
	maps.Copy(patched, r.Facts.Patched)
	newest := map[string]sdk.Identity{}
	for _, p := range st.Processes {
		if !showsVersion(&p) || !r.IsLeftToItsTeam(p.Service) {
			continue
		}
		before := r.Facts.Before[p.Service]
		awaitsDeployment := slices.Contains(r.Code.Of(p.Color).Unknown, p.Service)
		if before == "" || awaitsDeployment {
			continue
		}
		delete(patched, p.Service)
		if p.Version != before && !p.Identity.Start.Before(newest[p.Service].Start) {
			newest[p.Service] = p.Identity
		}
	}
	for service, id := range newest {
		patched[service] = id.Version
	}
	r.Facts.Patched = patched
}

// checkVersions returns an error if a plan with versions changes a service whose old version is unknown.
func (r *Record) checkVersions(st *store.Status) error {
	if !r.ListsVersions() {
		return nil
	}
	var problems []error
	for _, service := range r.KnownServices() {
		c := r.ChangeOf(service)
		isDeployed := c.IsChanged || slices.Contains(r.Code.Of(r.First()).Unknown, service)
		if isDeployed && !c.IsNew && c.From == "" {
			problems = append(problems, textInVersions.NewError(ErrIllegal, describeUnknownVersion(st, service, r.First().Other())))
		}
	}
	return errors.Join(problems...)
}

func describeUnknownVersion(st *store.Status, service string, color sdk.Color) message.Message {
	hasProcess := slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Service == service && p.Color == color })
	switch versions := RunningVersions(st, service, color); {
	case !hasProcess:
		return obstacleNoOldProcess.New(service, message.Color(color))
	case len(versions) > 1:
		return obstacleSeveralOldVersions.New(service, versions, message.Color(color))
	}
	return obstacleNoOldVersion.New(service, sdk.EnvVersion)
}

// RunningVersions returns the versions that a service reports on some colours, sorted.
func RunningVersions(st *store.Status, service string, colors ...sdk.Color) (versions []string) {
	for i := range st.Processes {
		p := &st.Processes[i]
		if p.Service == service && slices.Contains(colors, p.Color) && showsVersion(p) {
			versions = append(versions, p.Version)
		}
	}
	slices.Sort(versions)
	return slices.Compact(versions)
}

// showsVersion reports whether a process belongs to a colour, and its report shows its version.
func showsVersion(p *store.Process) bool {
	return p.Color != sdk.Neutral && p.Lane == "" && !ToFleetProcess(p).IsVersionHidden()
}

// ChangesNoCode reports whether a plan with versions lists only what both colours run already.
func (r *Record) ChangesNoCode() bool {
	return r.ListsVersions() && r.Code.Of(r.First()).isOld() && !slices.ContainsFunc(r.KnownServices(), r.DeploysService)
}
