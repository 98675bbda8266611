package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var msgJavaCallers = message.Declare("delay.java-callers", "discovery of the %s instances by Java callers")

// OpenDeployed is like [Store.Open], but also waits for the versions that a deployment requires.
func (s *Store) OpenDeployed(ctx context.Context, channel string, color sdk.Color, d Deployment) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if err := transition.CheckActive(op.doc.Channel, color); err != nil {
		return op.doc, err
	}
	if op.doc.Stage.Of(color) == sdk.Out {
		op.findScope(ctx)
		op.observeProcesses(ctx, nil)
		op.roster.WithLock(func(r *roster.Roster) { r.ExpectAgain(fleet.MatchColor(op.doc.Channel, color)) })
		if err := op.Check(ctx, preflight.Open, func(s *preflight.Snapshot, _ *preflight.Channel) { s.IsWayBack = s.IsWayBack || d.IsUnchanged }); err != nil { // before the wait, which the cause may block
			return op.doc, err
		}
		if err := awaitReadyToOpen(ctx, op, color, d); err != nil {
			return op.doc, err
		}
		awaitInterfaces(ctx, op, color)
		if err := checkOpening(ctx, op, color, d.IsUnchanged); err != nil {
			return op.doc, err
		}
		next, err := transition.RegisterColor(op.doc.Channel, color)
		if err == nil && op.compareColors(next).UsesStandby(color) {
			next.Standby = color
		}
		if err == nil && !d.IsUnchanged {
			recordVersions(op, next, color)
			setWaived(next, func(service string, c sdk.Color) bool { return c != color && next.IsWaived(service, c) })
		}
		if err := op.Publish(ctx, next, err, noteOpen.New(message.Color(color))); err != nil {
			return op.doc, err
		}
	}
	if err := op.awaitConverged(ctx); err != nil {
		return op.doc, err
	}
	if awaitInterfaces(ctx, op, color) { // of processes that have started since the publish
		if err := op.awaitConverged(ctx); err != nil {
			return op.doc, err
		}
	}
	return op.doc, awaitJavaCallers(ctx, op, color)
}

// recordVersions writes the versions that the colours run now into the next document.
func recordVersions(op *operation, next *sdk.Channel, colors ...sdk.Color) {
	var versions sdk.PerColor[map[string]string]
	if next.Versions != nil {
		versions = *next.Versions
	}
	op.roster.WithLock(func(r *roster.Roster) {
		for _, c := range colors {
			versions = versions.With(c, r.Versions(next, c))
		}
	})
	next.Versions = &versions
}

// completeVersions writes the versions that a colour runs into the next document, where that accepts any version. The
// next release may change services that the previous one has left to their teams.
func completeVersions(op *operation, next *sdk.Channel, color sdk.Color) {
	if next.Versions == nil || color == sdk.Neutral || next.Versions.Of(color) == nil {
		return
	}
	expected := next.Versions.Of(color)
	op.roster.WithLock(func(r *roster.Roster) {
		for service, version := range r.Versions(next, color) {
			expected[service] = cmp.Or(expected[service], version)
		}
	})
}

// awaitJavaCallers waits until Java callers have had time to see a colour that came in. They do not
// report, and would send its first requests to the other colour. Each service with a guard may be such a caller.
func awaitJavaCallers(ctx context.Context, op *operation, color sdk.Color) error {
	hasJavaCallers := op.doc.Java != nil
	op.roster.WithLock(func(r *roster.Roster) {
		isExternal := func(m *fleet.Member) bool {
			return m.Role == fleet.RoleInstance && op.doc.Has(m.Report.Identity.Service)
		}
		hasJavaCallers = hasJavaCallers || slices.ContainsFunc(r.Processes(), isExternal)
	})
	if !hasJavaCallers || op.doc.Share.Of(color) > 0 {
		return nil
	}
	return op.Delay(ctx, msgJavaCallers.New(message.Color(color)), op.settings.QuietTime)
}

// Open brings in a colour that is out. It returns when all processes have converged with the
// colour registered. The colour has no share yet; [Store.Share] sets one. With
// [sdk.Channel.Java] or external instances, Open also waits for the time of [WithQuiet].
//
// Open first waits until each service has one version on the colour. From then on, a process with
// another version is a fault: see [sdk.Channel.Versions].
func (s *Store) Open(ctx context.Context, channel string, color sdk.Color) (Doc, error) {
	return s.OpenDeployed(ctx, channel, color, Deployment{})
}
