package run

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CheckAbort returns an error that wraps [ErrIllegal] if the second colour cannot take the traffic back.
// That is so as soon as its deployment has begun: old processes prove nothing then, because their restarts
// may be queued. Before that, each service must still have half of its processes there, or as many as the
// plan's replicas say. In other phases CheckAbort returns nil.
func (r *Record) CheckAbort(st *store.Status) error {
	second := r.First().Other()
	if r.hasRejectedSecondColor() {
		return fmt.Errorf("release of %s: %s: %w: %s has the new code too; \"bluegreen rollback %[1]s\" deploys the old code again", r.Channel, Abort, ErrIllegal, second)
	}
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
	if r.isDeployingSecond() && !r.isDeployerUncalled {
		return fmt.Sprintf("the deployment of %s has begun, and may still restart its processes with the new code", color)
	}
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == color })
	if i < 0 {
		return fmt.Sprintf("%s has no drain certificate, which would list its processes with the old code", color)
	}
	cert, old, why := st.Certificates[i], map[string]int{}, ""
	for _, p := range st.Processes {
		switch {
		case p.Color != color || p.Lane != "" || !p.Role.RunsCode():
		case r.hasOldCode(p, cert):
			old[p.Service]++
		default:
			why = fmt.Sprintf("%s/%s %s:%d may have the new code, and further processes may follow", p.Service, color, p.Host, p.PID)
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
	return why
}

// isDeployingSecond reports whether the present step installs the new code on the second colour.
func (r *Record) isDeployingSecond() bool {
	step := r.Step()
	return step.Phase == plan.Redeploying && step.Kind == plan.DeployTo && !r.plan.IsConfigOnly()
}

// readDeploymentStart finds out whether the step for the second colour has not called the deployer yet. The
// only proof is that the last claim of a deployment is still that of an earlier step.
func (r *Record) readDeploymentStart(ctx context.Context, s *store.Store) error {
	if r.isDeployerUncalled = false; !r.isDeployingSecond() || r.plan.Deploy.Manual {
		return nil
	}
	text, err := s.Load(ctx, RunnersPrefix+r.Channel)
	if err != nil {
		return fmt.Errorf("runners of %s: %w", r.Channel, err)
	}
	var list runnerList
	if yaml.Unmarshal([]byte(text), &list) == nil && list.Deployment != nil && list.Deployment.Ended {
		step := r.Step().String()
		r.isDeployerUncalled = slices.ContainsFunc(r.Log, func(c Change) bool { return c.Revision > list.Deployment.Fence && c.Step != step })
	}
	return nil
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
// if that is certain. Earlier versions also abort a deployment that has begun. A controller then takes it
// back; a command or a URL may have queued restarts, so their colour stays unknown.
func (r *Record) recordUntouchedColor(st *store.Status) {
	second := r.First().Other()
	isTouched := st.Unreadable != "" || slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Color == second && !r.reportsOldCode(p) })
	if r.plan.Deploy.Controller != nil || r.plan.IsConfigOnly() || r.plan.Deploy.Manual && !isTouched {
		r.Code = r.Code.With(second, ColorCode{Runs: OldCode, Wants: OldCode})
	} else if r.isDeployerUncalled {
		r.Code = r.Code.With(second, ColorCode{Runs: OldCode, Wants: OldCode, Unknown: r.Code.Of(second).Unknown})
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
	now := *rec // other goroutines read the record
	if err := now.readDeploymentStart(ctx, r.store); err != nil {
		return err
	}
	return now.CheckAbort(st)
}

// stopRedeployment waits until the deployment of the second colour has ended, and returns an error if
// that colour cannot serve with the old code. The new code then keeps its traffic.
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
