// Package deployment waits for new code on a drained colour, and selects the batches of processes
// to restart.
package deployment

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/drain"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/processes"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var msgFewerThanCertified = message.Declare("blocker.fewer-than-certified", "only %d of the %d drained processes are running again; if fewer are enough, set replicas")

// Deployment has the conditions that the processes of a colour must meet before the colour is
// opened.
type Deployment struct {
	// Services lists the services that get new code. All their processes must have started after
	// the colour was certified; otherwise a deployment that still runs would look complete. If
	// Services is empty, no process has to restart.
	Services []string
	// Version is the version that the processes of Services must report, or all processes if
	// Services is empty. If Version is "", the processes of each service must report the same
	// version.
	Version string
	// Like is a colour that must have the same versions. [sdk.Neutral] means that there is none.
	Like sdk.Color
	// Warm is the time that each process must be up.
	Warm time.Duration
	// IsUnchanged tells store.Store.OpenDeployed that there was no deployment. The colour must still have
	// the versions that it had when it was last in.
	IsUnchanged bool
	// Versions has the version that the processes of a service must report. It overrides Version.
	Versions map[string]string
	// Absent lists the services that must have no process of the colour.
	Absent []string
	// Optional lists the services that need no process, because they were down before.
	Optional []string
	// StartedAfter, if it is set, is a time after which the processes of Services must have started.
	StartedAfter time.Time
}

// Wait waits until every service of the channel has enough processes of the colour, and all of them
// have converged, have the right version and are warm. store.Store.WaitDeployed has the details.
func Wait(ctx context.Context, s *storage.Client, channel string, color sdk.Color, d Deployment) (model.Doc, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return model.Doc{}, err
	}
	cert, err := drain.ValidCertificate(ctx, op.Storage, channel, color)
	if err != nil {
		return op.Doc, err
	}
	if cert != nil && cert.Drained {
		allowCertifiedToDisappear(ctx, op, drain.CertifiedBootIDs(cert))
	}
	want := fleet.Deployment{
		Services: d.Services, Version: d.Version, ColorToMatch: d.Like, MinUptime: d.Warm, Versions: d.Versions, RemovedServices: d.Absent, OldBootIDs: drain.CertifiedBootIDs(cert),
		OptionalServices: d.Optional, StartedAfter: d.StartedAfter,
		DescribeShortage: func(service string, count, external int) message.Message {
			return describeShortage(op, service, color, cert, count, external)
		},
	}
	return op.Doc, op.Await(ctx, "new code on "+color.String(), op.Settings.Timeout, func(r *roster.Roster) []fleet.Blocker {
		r.ExcuseMissing(func(id sdk.Identity) bool { return id.Color == color && op.Doc.IsWaived(id.Service, color) })
		return append(op.ConvergenceBlockers(r), fleet.SortBlockers(r.DeploymentBlockers(op.Doc.Channel, color, want, time.Now()))...)
	})
}

// describeShortage describes how many processes of a service are not back, or returns the zero
// message. external is the number of processes that represent external instances. A deployment
// does not restart them.
func describeShortage(op *operation.Operation, service string, color sdk.Color, cert *model.Certificate, count, external int) message.Message {
	if n := op.Settings.RequiredProcesses(service, color); count+external < n {
		return fleet.MsgTooFewProcesses.New(count+external, n)
	}
	if cert == nil || op.Settings.HasReplicas(service, color) || count >= drain.ProcessCount(cert, service) {
		return message.Message{}
	}
	return msgFewerThanCertified.New(count, drain.ProcessCount(cert, service))
}

// allowCertifiedToDisappear lets processes of the certificate disappear. Another store may have created the
// certificate.
func allowCertifiedToDisappear(ctx context.Context, op *operation.Operation, old map[string]bool) {
	op.ObserveProcesses(ctx, nil)
	op.Roster.WithLock(func(r *roster.Roster) { r.AllowToDisappear(func(id sdk.Identity) bool { return old[id.Boot] }) })
}

// AwaitReadyToOpen waits until all processes have converged, the colour has the versions of the
// deployment, and the other colour has no fault. One check proves all of this, so that the versions
// which the next document records are the checked ones.
func AwaitReadyToOpen(ctx context.Context, op *operation.Operation, color sdk.Color, d Deployment) error {
	want := fleet.Deployment{Services: d.Services, Version: d.Version, Versions: d.Versions, ColorToMatch: d.Like, OptionalServices: d.Optional, DescribeShortage: func(string, int, int) message.Message { return message.Message{} }}
	return op.Await(ctx, "converged", op.Settings.Timeout, func(r *roster.Roster) []fleet.Blocker {
		blockers := op.ConvergenceBlockers(r)
		if d.IsUnchanged { // an abort must get its colour back in any case
			return blockers
		}
		if !op.Settings.AllowMixedVersions {
			undeployed := fleet.SortBlockers(r.DeploymentBlockers(op.Doc.Channel, color, want, time.Now()))
			blockers = append(blockers, slices.DeleteFunc(undeployed, func(b fleet.Blocker) bool { return b.Kind != fleet.KindOutdated })...)
		}
		return append(blockers, processes.FindFaults(op.Storage, r, op.Doc.Channel, color.Other())...)
	})
}
