package run

import "slices"

// WithApprovalOf is for an author who may only repeat the plan of the last release. A release that the runner begins
// then keeps the approved services of that one. Without this option, it approves the services of its channel, and
// those that it adds.
func WithApprovalOf(last *Record) Option {
	return optionFunc(func(r *Runner) { r.approvedServices = last.internal().ApprovedServices() })
}

// Unapproved returns those of the services that no author of the plan has approved for its deploy.command or
// deploy.url; see [WithApprovalOf]. It returns nil if the plan has neither field. The record may be nil.
func (r *Record) Unapproved(services []string) []string {
	if r == nil || !r.internal().HasScript() {
		return nil
	}
	approved := r.internal().ApprovedServices()
	return slices.DeleteFunc(slices.Clone(services), func(service string) bool { return slices.Contains(approved, service) })
}
