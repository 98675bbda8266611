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

// InheritVersions takes over what a replaced release knows of each service. It follows [Record.TakeOver] and
// [Record.RecordOldVersions].
func (r *Record) InheritVersions(last *Record) {
	r.train.Replaced = map[string]versionPair{}
	r.train.Patched = map[string]string{}
	for _, service := range last.KnownServices() {
		r.inheritChange(last, service)
	}
	r.inheritEvidence(last) // it compares the changes of both releases, so it follows inheritChange
	r.train.FollowsNoDeployment = !last.State.Deployed || last.hasNoAcceptedDeployment()
	first := r.First()
	if r.Code.Of(first).IsInterrupted {
		r.train.Contested = selectServices(r.Code.Of(first).Unknown, func(service string) bool {
			requested := last.ChangeOf(service).Version(last.Code.Of(first).Wants)
			return requested != r.ChangeOf(service).To || last.isContested(service, first)
		})
	}
	if last.Code.Of(first.Other()).Wants == OldCode {
		r.train.UntouchedUntil = last.untouchedUntil(first)
	}
	for _, d := range slices.Concat(last.train.Offered, last.Facts.Differences) {
		if difference.AddsCallable(d) && !slices.Contains(r.train.Offered, d) {
			r.train.Offered = append(r.train.Offered, d)
		}
	}
}

func (r *Record) inheritChange(last *Record, service string) {
	c := last.ChangeOf(service)
	earlier, wasChanged := last.train.Replaced[service]
	original := cmp.Or(earlier.From, c.From)
	serving := r.Facts.Before[service]
	listed, isListed := r.plan.Deploy.Versions[service]
	isSameLine := isListed && listed == last.plan.Deploy.Versions[service]
	switch isReplacedByHand := serving != c.From && serving != c.To; {
	case !c.IsChanged && isSameLine && serving != listed: // the line is older than a patch, and must not undo it
		r.Facts.Before[service] = listed
		r.train.Patched[service] = serving
	case c.IsChanged && isReplacedByHand:
		// This comes before the next cases, which would send a service that leaves the plan back behind its team's patch.
		r.train.Replaced[service] = versionPair{serving, c.To}
	case c.IsChanged && wasChanged && c.To == original && last.ListsVersions():
		// The service has only returned to its first version. A pair of equal versions would stand for a script that
		// has built other code under one version, and would restart its processes.
		r.train.Replaced[service] = earlier
	case c.IsChanged, last.keepsAcceptedVersion(service) && serving == last.Facts.Before[service]:
		r.train.Replaced[service] = versionPair{original, c.To}
	}
}

// keepsAcceptedVersion reports whether the old code has a version that a replaced release has brought.
func (r *Record) keepsAcceptedVersion(service string) bool {
	replaced, wasChanged := r.train.Replaced[service]
	return wasChanged && replaced.From != r.Facts.Before[service]
}

// IsAmendedBy reports whether a plan has the name of this unfinished release, and other deploy.versions. If the
// release has stopped without a deployment, other fields of deploy, add, remove or replicas count too. See [Runner.Replace].
func (r *Record) IsAmendedBy(p *plan.Plan) bool {
	if r.State.Over() || p.Release != r.Release() {
		return false
	}
	return p.Deploy.Versions != nil && !maps.Equal(p.Deploy.Versions, r.plan.Deploy.Versions) || r.isCorrectedBy(p)
}
