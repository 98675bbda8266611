package record

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TakeOver lets a new release continue in the active channel of an unfinished one, with the colour that is
// drained or closest to it.
func (r *Record) TakeOver(last *Record, ch *sdk.Channel) {
	first := r.First()
	// The colour with the higher stage serves users. Beginning with it would first move them to a colour that is
	// drained, aborted or half deployed.
	if ch.Stage.Of(first.Other()) < ch.Stage.Of(first) {
		first = first.Other()
	}
	r.Replaces = &Replaced{Release: last.Release(), First: first}
	r.State.Deployed = true // that colour may have the code of the replaced release
	r.setPlan(r.plan)
	// The halves no longer serve equally, so this release can repeat neither the baseline nor the load test.
	r.watch.Baseline = last.watch.Baseline
	r.watch.Carried = last.watch.Carried
	r.watch.Tally.Until = last.watch.Tally.Until // the reports still have some requests of the replaced release
	if r.Release() == last.Release() {
		r.watch.Tally = last.watch.Tally
	}
	r.inheritCode(last, ch)
}

// inheritCode takes over the code that a replaced release has left. The code on the second colour is
// the old code of this release. Whatever may differ from it is unknown.
func (r *Record) inheritCode(last *Record, ch *sdk.Channel) {
	kept := last.Code.Of(r.First().Other())
	for _, color := range sdk.Colors {
		was := last.machine.interruptDeployment(last.Code, last.State).Of(color)
		code := ColorCode{Runs: OldCode, Wants: OldCode, Unknown: was.Unknown, IsInterrupted: was.IsInterrupted}
		if color == r.First() {
			code.IsRejected = was.IsRejected // a fix must not wait for the processes that it replaces
			if was.Runs != kept.Runs || was.Runs == UnknownCode {
				code.Runs = UnknownCode
				// A service that only the replaced plan has changed must not keep that code: no gate would judge it.
				deployed := slices.Concat(last.DeployedServices(ch), last.plan.Add)
				code.Unknown = append(Without(deployed, was.Unknown), was.Unknown...)
			}
		}
		r.Code = r.Code.With(color, code)
	}
}

// inheritVersions takes over what a replaced release knows of each service. It follows [Record.TakeOver] and
// [Record.RecordOldVersions].
func (r *Record) inheritVersions(last *Record) {
	r.Facts.Inherited.Changes = map[string]VersionPair{}
	r.Facts.Patched = map[string]string{}
	for _, service := range last.KnownServices() {
		r.inheritChange(last, service)
	}
	r.inheritEvidence(last) // it compares the changes of both releases, so it follows inheritChange
	r.Facts.Inherited.HasNoDeployment = !last.State.Deployed || last.hasNoAcceptedDeployment()
	first := r.First()
	if r.Code.Of(first).IsInterrupted {
		r.Facts.Inherited.Contested = selectServices(r.Code.Of(first).Unknown, func(service string) bool {
			requested := last.ChangeOf(service).Version(last.Code.Of(first).Wants)
			return requested != r.ChangeOf(service).To || last.isContested(service, first)
		})
	}
	if last.Code.Of(first.Other()).Wants == OldCode {
		r.Facts.Inherited.UntouchedUntil = last.untouchedUntil(first)
	}
	for _, d := range slices.Concat(last.Facts.Inherited.Offered, last.Facts.Differences) {
		if difference.AddsCallable(d) && !slices.Contains(r.Facts.Inherited.Offered, d) {
			r.Facts.Inherited.Offered = append(r.Facts.Inherited.Offered, d)
		}
	}
}

func (r *Record) inheritChange(last *Record, service string) {
	c := last.ChangeOf(service)
	earlier, wasChanged := last.Facts.Inherited.Changes[service]
	original := cmp.Or(earlier.From, c.From)
	serving := r.Facts.Before[service]
	listed, isListed := r.plan.Deploy.Versions[service]
	isSameLine := isListed && listed == last.plan.Deploy.Versions[service]
	switch isReplacedByHand := serving != c.From && serving != c.To; {
	case !c.IsChanged && isSameLine && serving != listed: // the line is older than a patch, and must not undo it
		r.Facts.Before[service] = listed
		r.Facts.Patched[service] = serving
	case c.IsChanged && isReplacedByHand:
		// This comes before the next cases, which would send a service that leaves the plan back behind its team's patch.
		r.Facts.Inherited.Changes[service] = VersionPair{serving, c.To}
	case c.IsChanged && wasChanged && c.To == original && last.ListsVersions():
		// The service has only returned to its first version. A pair of equal versions would stand for a script that
		// has built other code under one version, and would restart its processes.
		r.Facts.Inherited.Changes[service] = earlier
	case c.IsChanged, last.keepsAcceptedVersion(service) && serving == last.Facts.Before[service]:
		r.Facts.Inherited.Changes[service] = VersionPair{original, c.To}
	}
}

// keepsAcceptedVersion reports whether the old code has a version that a replaced release has brought.
func (r *Record) keepsAcceptedVersion(service string) bool {
	replaced, wasChanged := r.Facts.Inherited.Changes[service]
	return wasChanged && replaced.From != r.Facts.Before[service]
}

// HasChangedNoCode reports whether the release has begun no deployment, or only deployments that have returned errors.
func (r *Record) HasChangedNoCode() bool { return !r.State.Deployed || r.hasNoAcceptedDeployment() }

// EndsWithAbort reports whether an abort would end the release, because both colours serve with the old code.
func (r *Record) EndsWithAbort() bool {
	next, _, err := r.Next(Abort)
	return err == nil && !next.Deployed && next.ReturnsFirstColor()
}

// IsEndingUnchanged reports whether only the last step is left of a release that has deployed nothing.
func (r *Record) IsEndingUnchanged() bool {
	s := r.State
	return s.Status == Running && !s.Deployed && s.route() == returning && r.Step().Kind == plan.Finish
}

// ServicesMissingIn returns the services whose code this release changes, and that a plan does not name. As its
// replacement, the plan would take their code back.
func (r *Record) ServicesMissingIn(p *plan.Plan) []string {
	named := slices.AppendSeq(slices.Concat(p.Add, p.Remove), maps.Keys(p.Deploy.Versions))
	return Without(selectServices(r.KnownServices(), r.DeploysService), named)
}

// VersionsToKeep returns the new version of each service, or the old one if the release takes the new one back or a gate
// has rejected it.
func (r *Record) VersionsToKeep(services []string) map[string]string {
	versions, rejected := map[string]string{}, r.RejectedVersions()
	for _, service := range services {
		c := r.ChangeOf(service)
		if versions[service] = cmp.Or(c.To, c.From); rejected[service] != "" || r.State.IsRollback() {
			versions[service] = cmp.Or(c.From, versionPlaceholder)
		}
	}
	return versions
}

// IsAmendedBy reports whether a plan has the name of this unfinished release, and other deploy.versions. If the
// release has stopped without a deployment, other fields of deploy, add, remove or replicas count too. See [Runner.Replace].
func (r *Record) IsAmendedBy(p *plan.Plan) bool {
	if r.State.Over() || p.Release != r.Release() {
		return false
	}
	return p.Deploy.Versions != nil && !maps.Equal(p.Deploy.Versions, r.plan.Deploy.Versions) || r.isCorrectedBy(p)
}
