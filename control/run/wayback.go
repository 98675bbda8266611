package run

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CheckAbort returns an error that wraps [ErrIllegal] if the deployment of the second colour has
// gone too far for an abort. Each service must still have half of its old processes there, or as many
// as the plan's replicas say. A process with new code must have another version, so that it gets no
// calls. In other phases CheckAbort returns nil.
func (r *Record) CheckAbort(st *store.Status) error {
	second := r.First().Other()
	if r.State.Over() || r.Step().Phase != plan.Redeploying || st.Channel.StageOf(second) != sdk.Out {
		return nil
	}
	if why := r.whyOldCodeCannotServe(st, second); why != "" {
		return fmt.Errorf("release of %s: %s: %w: %s; \"bluegreen rollback %[1]s\" deploys the old code again", r.Channel, Abort, ErrIllegal, why)
	}
	return nil
}

// whyOldCodeCannotServe says why a drained colour cannot serve with the old code; "" if it can.
func (r *Record) whyOldCodeCannotServe(st *store.Status, color sdk.Color) string {
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == color })
	if i < 0 {
		return fmt.Sprintf("%s has no drain certificate, which would list its processes with the old code", color)
	}
	cert, old := st.Certificates[i], map[string]int{}
	for _, p := range st.Processes {
		switch {
		case p.Color != color || p.Lane != "" || p.Version == sdk.Guarded:
		case r.hasOldCode(p, cert):
			old[p.Service]++
		case st.Channel.IsExpectedVersion(p.Service, color, p.Version):
			return fmt.Sprintf("%s/%s %s:%d may have the new code and would get requests", p.Service, color, p.Host, p.PID)
		}
	}
	for _, service := range slices.Sorted(maps.Keys(cert.Processes)) {
		need := (cert.Processes[service] + 1) / 2
		if n, isSet := r.replicas(service, color); isSet {
			need = max(n, 1)
		}
		if old[service] < need {
			return fmt.Sprintf("%s has only %d processes of service %s with the old code, but needs %d", color, old[service], service, need)
		}
	}
	return ""
}

// hasOldCode reports whether a process of the second colour certainly runs the old code.
func (r *Record) hasOldCode(p store.Process, cert *store.Certificate) bool {
	return r.reportsOldCode(p) || slices.ContainsFunc(cert.Roster, func(e store.Evidence) bool { return e.Boot == p.Boot })
}

// reportsOldCode reports whether the service or the version of a process proves that it runs the old code.
func (r *Record) reportsOldCode(p store.Process) bool {
	return !r.deploysService(p.Service) || r.hasDistinctVersions(p.Service) && p.Version == r.Facts.Before[p.Service]
}

// recordUntouchedColor records that the second colour has the old code after an abort of its deployment,
// if that is certain. A controller takes its deployment back. A command or a URL may only have queued
// restarts, so their colour stays unknown.
func (r *Record) recordUntouchedColor(st *store.Status) {
	second := r.First().Other()
	isTouched := st.Unreadable != "" || slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Color == second && !r.reportsOldCode(p) })
	if r.plan.Deploy.Controller != nil || r.plan.IsConfigOnly() || r.plan.Deploy.Manual && !isTouched {
		r.Code = r.Code.With(second, ColorCode{Runs: OldCode, Wants: OldCode})
	}
}

// checkAbortPossible reads the processes if [Record.CheckAbort] depends on them.
func (r *Runner) checkAbortPossible(ctx context.Context, rec *Record) error {
	if rec.State.Over() || rec.Step().Phase != plan.Redeploying {
		return nil
	}
	st, err := r.fencedStore(rec).Status(ctx, rec.Channel)
	if err != nil {
		return err
	}
	if st.Unreadable != "" {
		return fmt.Errorf("release of %s: it is unknown whether the old code still runs: %s", rec.Channel, st.Unreadable)
	}
	return rec.CheckAbort(st)
}

// stopRedeployment waits until the deployment of the second colour has ended, and returns an error if
// it has left too little of the old code. The new code then keeps its traffic.
func (r *Runner) stopRedeployment(ctx context.Context, rec *Record) error {
	if rec.Step().Phase != plan.Redeploying {
		return nil
	}
	if err := r.awaitDeploymentEnded(ctx, rec.Channel); err != nil {
		return err
	}
	if err := r.checkAbortPossible(ctx, rec); err != nil {
		return err
	}
	return r.revertRedeployedConfig(ctx, rec)
}
