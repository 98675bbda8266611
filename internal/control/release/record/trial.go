package record

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// IsUrgent reports whether users are waiting for the release: it is a revert, a replacement, or the fix of an outage.
func (r *Record) IsUrgent() bool { return r.Facts.IsRevert || r.Replaces != nil || r.MendsOutage() }

// ServicesNeedingTrial returns the services whose new code must do some work before the old code goes: those with a
// new version in deploy.versions, unless a replaced release has found that version healthy. It returns none if an operator
// accepts the new code anyway, and for a revert or the fix of an outage.
func (r *Record) ServicesNeedingTrial() (services []string) {
	if r.Facts.IsRevert || r.MendsOutage() || r.plan.Idle || r.plan.Verify.Manual {
		return nil
	}
	for service := range r.plan.Deploy.Versions { // a controller has none
		if r.DeploysService(service) && !r.Facts.Inherited.Evidence[service].IsHealthy {
			services = append(services, service)
		}
	}
	return services
}

// LongestWaitForRequests returns how long the full load may wait for the requests of quiet and untried services.
func (r *Record) LongestWaitForRequests() time.Duration {
	if r.plan.Ramp.MaxHold == 0 && len(r.ServicesNeedingTrial()) > 0 {
		return plan.AutoMaxHold
	}
	return r.plan.Ramp.MaxHold
}

// LongestWaitForJobs returns how long the full load may wait for the runs of changed jobs. A job with one shard has had
// no run in the ramp, so every ramp that watches the new code has this wait.
func (r *Record) LongestWaitForJobs() time.Duration {
	if ramp := r.plan.Ramp; !r.plan.Idle && (ramp.Hold > 0 || ramp.Manual) {
		return cmp.Or(ramp.MaxHold, plan.AutoMaxHold)
	}
	return 0
}
