package record

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// train has the facts about single services that [Facts] lacks.
type train struct {
	origin `yaml:",inline"`

	// Patched has the version of each unchanged service that its team has changed during the release.
	Patched map[string]string `yaml:"patched,omitempty"`
	// Results has the last verdict on each service with the new code.
	Results map[string]Result `yaml:"results,flow,omitempty"`
	// ResultsAtStop replaces Results in displays; see [Record.RecordResultsAtStop].
	ResultsAtStop map[string]Result `yaml:"resultsAtStop,flow,omitempty"`
	// Earlier has what the replaced releases have shown of the services that keep their new version.
	Earlier map[string]ramp.Evidence `yaml:"earlier,flow,omitempty"`
	// Suspicions has the last suspicions of the gate health.
	Suspicions []Suspicion `yaml:"suspicions,omitempty"`
	// Texts has the newest reasons and verdicts with their codes; only the document has them, see [Record.collectCodes].
	Texts []message.Coded `yaml:"texts,omitempty"`
	// UsualDeployment is the time of a deployment in the earlier releases; 0: unknown.
	UsualDeployment time.Duration `yaml:"usualDeployment,omitempty"`
	// AllowsNeutral is the result of [Record.AllowsNeutral]. Version 0.10.0 drops it when it changes the record.
	AllowsNeutral bool `yaml:"allowsNeutral,omitempty"`
}

// IsZero implements yaml.IsZeroer. The library's own test ignores origin, and would omit a train that has nothing else.
func (t train) IsZero() bool { return reflect.ValueOf(t).IsZero() }

// origin is set when a release begins, and cannot be observed again. Version 0.9.0 may store it in an [envelope].
type origin struct {
	// Joined lists the running services that the channel gets because the plan has a version for them.
	Joined []string `yaml:"joined,flow,omitempty"`
	// Approved is the result of [Record.ApprovedServices].
	Approved []string `yaml:"approved,flow,omitempty"`
	// Replaced has what the replaced releases have changed: from the version before the first of them, to the last
	// other one.
	Replaced map[string]versionPair `yaml:"replaced,flow,omitempty"`
	// Contested lists the services for which an interrupted deployment has requested another version.
	Contested []string `yaml:"contested,flow,omitempty"`
	// Offered lists the services, interfaces and methods that the replaced releases have added.
	Offered []difference.Difference `yaml:"offered,flow,omitempty"`
	// FollowsNoDeployment means that the deployments of the replaced releases have only returned errors.
	FollowsNoDeployment bool `yaml:"followsNoDeployment,omitempty"`
	// UntouchedUntil is the time until which the first colour of a replacement had the old code; zero: unknown.
	UntouchedUntil time.Time `yaml:"untouchedUntil,omitempty"`
}

type versionPair struct {
	From string `yaml:"from"`
	To   string `yaml:"to"`
}

func (v versionPair) isDistinct() bool { return v.From != "" && v.To != "" && v.From != v.To }

// Join adds running services to the channel, as the field add of the plan does.
func (r *Record) Join(services []string) {
	r.train.Joined = services
	r.setPlan(r.plan)
}

// AllowNeutral records that an operator accepts processes without a colour for the rest of the release.
func (r *Record) AllowNeutral() { r.train.AllowsNeutral = true }

// AllowsNeutral reports whether each runner must accept processes without a colour; see [store.WithNeutral].
func (r *Record) AllowsNeutral() bool { return r.train.AllowsNeutral }

// ReplacedVersion returns the version that a replaced release wanted, and whether that release changed the service.
func (r *Record) ReplacedVersion(service string) (string, bool) {
	v, isChanged := r.train.Replaced[service]
	return v.To, isChanged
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

// RecordStrayVersions makes the first colour deploy each listed service that has its version only on the second one.
func (r *Record) RecordStrayVersions(st *store.Status) {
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

// RecordPatches records the versions that teams have given to their unchanged services. A service without a
// process keeps its entry.
func (r *Record) RecordPatches(st *store.Status) {
	patched := map[string]string{}
	maps.Copy(patched, r.train.Patched)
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
	r.train.Patched = patched
}

// IsPatched reports whether the team of an unchanged service has given it another version during the release.
func (r *Record) IsPatched(service string) bool { return r.train.Patched[service] != "" }

// CheckVersions returns an error if a plan with versions changes a service whose old version is unknown.
func (r *Record) CheckVersions(st *store.Status) error {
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
