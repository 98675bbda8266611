package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Approve records the services that the author of a new release allows its script to deploy: those of the channel,
// and those that the plan adds. inherited, if not nil, replaces them.
func (r *Record) Approve(ch *sdk.Channel, inherited []string) {
	switch {
	case !r.hasScript():
	case inherited != nil:
		r.Facts.Approved = inherited
	default:
		r.Facts.Approved = slices.Concat(ch.Services, Without(r.plan.Add, ch.Services))
	}
}

// hasScript reports whether the plan deploys with a command or a URL.
func (r *Record) hasScript() bool { return r.plan.Deploy.Command != "" || r.plan.Deploy.URL != "" }

// ApprovedServices returns the services of [Record.Approve]. For a record of an earlier version, it returns those that
// the release has seen.
func (r *Record) ApprovedServices() []string {
	if r.Facts.Approved != nil {
		return r.Facts.Approved
	}
	return slices.AppendSeq(append([]string{}, r.KnownServices()...), maps.Keys(r.Facts.Down))
}

// Unapproved returns those of the services that no author of the plan has approved for its deploy.command or
// deploy.url; see release.WithApprovalOf. It returns nil if the plan has neither field. The record may be nil.
func (r *Record) Unapproved(services []string) []string {
	if r == nil || !r.hasScript() {
		return nil
	}
	approved := r.ApprovedServices()
	return slices.DeleteFunc(slices.Clone(services), func(service string) bool { return slices.Contains(approved, service) })
}
