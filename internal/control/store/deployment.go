package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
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
	// IsUnchanged tells Store.OpenDeployed that there was no deployment. The colour must still have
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
	// Proof selects the processes of Services that need no restart.
	Proof fleet.Proof
	// Queued is set if restarts may come after the deployment looks complete.
	Queued QueuedRestarts
}

// WaitDeployed waits until every service of the channel has enough processes of the colour, and
// all of them have converged, have the right version and are warm. The certificate sets the
// number of processes, unless [WithReplicas] sets another one. Half of the certified number is enough
// after 90 s in which no process of the colour has started or ended.
func (s *Store) WaitDeployed(ctx context.Context, channel string, color sdk.Color, d Deployment) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	cert, err := op.store.Certificate(ctx, channel, color)
	if err != nil {
		return op.doc, err
	}
	if cert != nil && cert.Drained {
		allowCertifiedToDisappear(ctx, op, certifiedBootIDs(cert))
	}
	w := &deploymentWait{Deployment: d, op: op, color: color, cert: cert}
	if err := op.awaitDeployment(ctx, waitDeployed.New(message.Color(color)), w.blockers, w.facts); err != nil {
		return op.doc, err
	}
	for _, text := range w.warnings {
		op.Warn(text)
	}
	return op.doc, nil
}

// deploymentWait is the state of one call of [Store.WaitDeployed].
type deploymentWait struct {
	Deployment
	op        *operation
	color     sdk.Color
	cert      *Certificate // may be nil
	stability stability
	warnings  []message.Message // of the last check
	// hasReturnedEarly means that a check has seen a process which the deployment had not stopped yet.
	hasReturnedEarly bool
}

func (w *deploymentWait) blockers(r *roster.Roster) []fleet.Blocker {
	ch := w.op.doc.Channel
	r.ExcuseMissing(func(m *fleet.Member) bool {
		return m.Report.Identity.Color == w.color && ch.IsWaived(m.Report.Identity.Service, w.color)
	})
	present := w.stability.observe(r, ch, w.color)
	w.hasReturnedEarly = w.hasReturnedEarly || !w.Queued.areOvertaken(present, time.Now())
	w.warnings = nil
	blockers := r.DeploymentBlockers(ch, w.color, fleet.Deployment{
		Services: w.Services, Version: w.Version, ColorToMatch: w.Like, MinUptime: w.Warm, Versions: w.Versions, RemovedServices: w.Absent,
		OldBootIDs: certifiedBootIDs(w.cert), OptionalServices: w.Optional, StartedAfter: w.StartedAfter, DescribeShortage: w.describeShortage,
		Proof: w.Proof, IsUnchanged: w.op.settings.IsUnchanged,
	}, time.Now())
	if len(blockers) == 0 && w.stability.duration() < w.Queued.Limit {
		blockers = w.findQueuedRestarts(present)
	}
	return append(w.op.convergenceBlockers(r), fleet.SortBlockers(blockers)...)
}

// facts tells the checks which services have been restarted, once all of them are back.
func (w *deploymentWait) facts(blockers []fleet.Blocker) stepFacts {
	return func(s *preflight.Snapshot, c *preflight.Channel) {
		c.NewColor = w.color
		s.Deploys = func(service string) bool { return len(blockers) == 0 && slices.Contains(w.Services, service) }
	}
}

// findQueuedRestarts returns the reasons why a deployment that looks complete may still restart processes.
func (w *deploymentWait) findQueuedRestarts(present []*fleet.Member) (blockers []fleet.Blocker) {
	color, limit := message.Color(w.color), w.Queued.Limit.Round(time.Second)
	isTooSoon := w.hasReturnedEarly && time.Since(w.Queued.ReplacedAt) < w.Queued.UsualDuration
	if isTooSoon || !w.Queued.areOvertaken(present, time.Now()) {
		return []fleet.Blocker{fleet.NewBlocker(sdk.Identity{}, fleet.KindCold, msgRestartsMayBeQueued.New(color, limit))}
	}
	for _, m := range present {
		if id := m.Report.Identity; w.mayHaveOldCode(id) {
			blockers = append(blockers, fleet.NewBlocker(id, fleet.KindCold, msgVersionIsUnchanged.New(id.Version, color, limit)))
		}
	}
	return blockers
}

// mayHaveOldCode reports whether a process has restarted with its previous version, and the new one is unknown.
// The service may be unchanged, or a supervisor may have restarted it before the deployment.
func (w *deploymentWait) mayHaveOldCode(id sdk.Identity) bool {
	isVersionKnown := w.Version != "" || w.Versions[id.Service] != "" || w.Like != sdk.Neutral
	if isVersionKnown || !slices.Contains(w.Services, id.Service) {
		return false
	}
	return id.Version != "" && id.Version == previousVersion(w.op.doc.Channel, id.Service, w.color)
}

// previousVersion returns the version that a service had when its colour was last in; "" if it is unknown.
func previousVersion(ch *sdk.Channel, service string, color sdk.Color) string {
	if ch.Versions == nil {
		return ""
	}
	return ch.Versions.Of(color)[service]
}

// describeShortage describes how many processes of a service are not back, or returns the zero
// message. proxies is the number of processes that stand for unlisted instances. A deployment
// does not restart them.
func (w *deploymentWait) describeShortage(service string, count, proxies int) message.Message {
	if n := w.op.settings.RequiredProcesses(service, w.color); count+proxies < n {
		return fleet.MsgTooFewProcesses.New(count+proxies, n)
	}
	if w.cert == nil || w.op.settings.HasReplicas(service, w.color) {
		return message.Message{}
	}
	drained := ProcessCount(w.cert, service)
	for _, e := range w.cert.Roster {
		if proxies > 0 && e.IsExternal && e.Service == service { // its guard no longer lists it
			drained--
		}
	}
	if count < drained {
		if !w.stability.isScaledIn(count, drained) {
			return msgFewerThanCertified.New(count, drained)
		}
		w.warnings = append(w.warnings, warnFewerProcesses.New(service+"/"+w.color.String(), count, drained, scaleInDelay))
	}
	return message.Message{}
}

// allowCertifiedToDisappear lets processes of the certificate disappear. Another store may have created the
// certificate.
func allowCertifiedToDisappear(ctx context.Context, op *operation, old map[string]bool) {
	op.observeProcesses(ctx, nil)
	op.roster.WithLock(func(r *roster.Roster) { r.AllowToDisappear(func(id sdk.Identity) bool { return old[id.Boot] }) })
}

// awaitReadyToOpen waits until all processes have converged, the colour has the versions of the
// deployment, and the other colour has no fault. One check proves all of this, so that the versions
// which the next document records are the checked ones.
func awaitReadyToOpen(ctx context.Context, op *operation, color sdk.Color, d Deployment) error {
	want := fleet.Deployment{Services: d.Services, Version: d.Version, Versions: d.Versions, ColorToMatch: d.Like, OptionalServices: d.Optional, DescribeShortage: func(string, int, int) message.Message { return message.Message{} }}
	want.IsUnchanged = op.settings.IsUnchanged
	return op.Await(ctx, waitConverged.New(), op.settings.Timeout, func(r *roster.Roster) []fleet.Blocker {
		blockers := op.convergenceBlockers(r)
		if d.IsUnchanged { // an abort must get its colour back in any case
			return blockers
		}
		if !op.settings.AllowMixedVersions {
			undeployed := fleet.SortBlockers(r.DeploymentBlockers(op.doc.Channel, color, want, time.Now()))
			blockers = append(blockers, slices.DeleteFunc(undeployed, func(b fleet.Blocker) bool { return b.Kind != fleet.KindOutdated })...)
		}
		if op.settings.Fence != 0 { // an operator may open a colour before its processes start
			blockers = append(blockers, d.findLostServices(op, r, color)...)
		}
		if op.settings.IsWayBack(op.doc.Channel) { // no colour gains traffic yet
			return blockers
		}
		return append(blockers, op.Findings(r, preflight.Open, nil).Blockers()...)
	})
}

// findLostServices returns the services that have lost their last process of the colour since the deployment. A rollback
// may have listed them in [sdk.Channel.Lacks]. No later wait would miss them, and their calls would go to the other code.
func (d Deployment) findLostServices(op *operation, r *roster.Roster, color sdk.Color) (blockers []fleet.Blocker) {
	own, other := r.Versions(op.doc.Channel, color), r.Versions(op.doc.Channel, color.Other())
	for _, service := range op.doc.Services {
		_, isUp := own[service]
		_, isOtherUp := other[service]
		if n := op.RequiredProcesses(service, color); !isUp && isOtherUp && n > 0 && !slices.Contains(d.Optional, service) {
			blockers = append(blockers, fleet.NewBlocker(sdk.Identity{Service: service, Color: color}, fleet.KindShort, fleet.MsgTooFewProcesses.New(0, n)))
		}
	}
	return blockers
}
