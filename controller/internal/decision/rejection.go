package decision

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// Rejections lists the changes of services that were aborted or rolled back. Its methods do not change it.
type Rejections []v1alpha1.RejectedChange

// IsTakenBack reports whether the release leaves its new code, or has left it. p may be nil.
func (p *Progress) IsTakenBack() bool {
	return p != nil && !p.State.IsAbandoned && (p.IsAborted() || p.isGoingBack() || p.State.Status == record.GivenUp)
}

// Blame says why a release was taken back.
type Blame struct {
	Reason string
	// Cause is the service that the gate or the failed step has named; "" if none is known.
	Cause string
	// Unconnected lists the services without a chain of calls or messages to or from the cause.
	Unconnected []string
}

// With returns the list with the changes of a release that is taken back. It leaves out the services that cannot
// have caused the fault.
func (r Rejections) With(p *Progress, blame Blame) Rejections {
	suspects := slices.DeleteFunc(p.Members(), func(service string) bool { return slices.Contains(blame.Unconnected, service) })
	if len(suspects) == 0 { // the same release would begin again, and fail again
		suspects = p.Members()
	}
	if !p.changes(blame.Cause) { // no fix of an unchanged service can be expected
		blame.Cause = ""
	}
	r = slices.DeleteFunc(slices.Clone(r), func(c v1alpha1.RejectedChange) bool {
		return slices.Contains(suspects, c.Service) && c.Version == p.New()[c.Service]
	})
	for _, service := range suspects {
		r = append(r, v1alpha1.RejectedChange{
			Service: service, Version: p.New()[service], KeptVersion: p.Old()[service], Release: p.Plan.Release, Reason: blame.Reason, Cause: blame.Cause,
		})
	}
	return r
}

// Without returns the list without the changes of a release.
func (r Rejections) Without(release string) Rejections {
	return slices.DeleteFunc(slices.Clone(r), func(c v1alpha1.RejectedChange) bool { return c.Release == release })
}

// hasRelease reports whether the list has a change of the release.
func (r Rejections) hasRelease(release string) bool {
	return slices.ContainsFunc(r, func(c v1alpha1.RejectedChange) bool { return c.Release == release })
}

// Find returns the rejected change of a service.
func (r Rejections) Find(service string) (v1alpha1.RejectedChange, bool) {
	if i := slices.IndexFunc(r, func(c v1alpha1.RejectedChange) bool { return c.Service == service }); i >= 0 {
		return r[i], true
	}
	return v1alpha1.RejectedChange{}, false
}

// IsRefusedRemoval reports whether the change removes a service that is still needed. Such a removal has no template
// that its team could correct, so it is tried again after the next accepted release.
func IsRefusedRemoval(c v1alpha1.RejectedChange) bool { return c.Version == "" && c.Cause == c.Service }
