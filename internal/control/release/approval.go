package release

import "github.com/bluegreen-go/bluegreen/internal/control/release/record"

// WithApprovalOf is for an author who may only repeat the plan of the last release. A release that the runner begins
// then keeps the approved services of that one. Without this option, it approves the services of its channel, and
// those that it adds.
func WithApprovalOf(last *record.Record) Option {
	return optionFunc(func(r *Runner) { r.approvedServices = last.ApprovedServices() })
}
