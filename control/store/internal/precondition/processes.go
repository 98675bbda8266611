// Package precondition has the checks and waits that come before the publish of a release step.
package precondition

import (
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/certificate"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// AwaitProcesses waits until each colour of each service has enough processes, and no edit in the
// Nacos console overrides their instances. It runs before the first publish of a release, because such
// a service could not follow the rules.
func AwaitProcesses(ctx context.Context, op *operation.Operation) error {
	err := op.AwaitBeforePublish(ctx, "every service to have processes of both colours, before anything is published", func(r *roster.Roster) []fleet.Blocker {
		blockers := append(registryBlockers(op, r), r.EditBlockers(op.Doc.Channel)...)
		if !op.Settings.Force { // with force, the wait after the publish reports these blockers and ignores them
			blockers = append(blockers, fleet.SortBlockers(r.TooFewProcessesBlockers(op.Doc.Channel, op.RequiredProcesses))...)
		}
		return fleet.SortBlockers(blockers)
	})
	if err == nil {
		warnAboutEdits(op)
	}
	return err
}

// warnAboutEdits names the instances whose processes have not noticed an edit yet.
func warnAboutEdits(op *operation.Operation) {
	var reports []sdk.Report
	op.Roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			reports = append(reports, m.Report)
		}
	})
	for _, edit := range fleet.FindEdits(op.Doc.Channel, reports, op.ListedAddresses) {
		op.Warn(edit.Text.String() + "; " + edit.Remedy.String())
	}
}

// AwaitReportsOfAllInstances waits until the processes of all instances with a colour report.
func AwaitReportsOfAllInstances(ctx context.Context, op *operation.Operation) error {
	if op.Settings.ListInstances == nil {
		return nil
	}
	return op.AwaitBeforePublish(ctx, "all registered instances to report", func(r *roster.Roster) []fleet.Blocker {
		return registryBlockers(op, r)
	})
}

// registryBlockers returns the instances without a process that reports, for the colours that are
// in. It also returns processes that report but have no instance in the registry.
func registryBlockers(op *operation.Operation, r *roster.Roster) []fleet.Blocker {
	blockers := certificate.UnregisteredServiceBlockers(r.Roster, op.Doc.Channel)
	for _, c := range sdk.Colors {
		if fleet.IsColorServing(op.Doc.Channel, c) {
			blockers = append(blockers, certificate.UnreportedInstanceBlockers(r.Roster, op.Doc.Channel, c)...)
		}
	}
	return fleet.SortBlockers(blockers)
}

// RefuseUncoloredInstances returns an error if an instance of the channel has no colour, or emits a warning
// if store.WithNeutral allows it. Such an instance serves the requests that find no other instance, and
// cannot be drained. Processes with the SDK report that they have no colour. Callers report
// instances without the SDK.
func RefuseUncoloredInstances(op *operation.Operation) error {
	var blockers []fleet.Blocker
	op.Roster.WithLock(func(r *roster.Roster) { blockers = fleet.SortBlockers(r.UncoloredInstanceBlockers(op.Doc.Channel)) })
	if len(blockers) == 0 {
		return nil
	}
	text := "processes without a colour cannot be drained: " + fleet.Summarize(blockers)
	return op.RefuseOrWarn(op.Settings.AllowNeutral, model.RuleStepOrder, text)
}

// RefuseSharedInterfaces returns an error if one interface is provided by a service of this channel
// and a service of another active channel. Calls of that interface would not stay on a colour of
// either channel. With force, it emits a warning instead.
func RefuseSharedInterfaces(ctx context.Context, op *operation.Operation) error {
	ix, err := op.Storage.Index(ctx)
	if err != nil {
		return err
	}
	var found []string
	op.Roster.WithLock(func(r *roster.Roster) { found = r.SharedInterfaces(ix, op.Doc.Channel) })
	if len(found) == 0 {
		return nil
	}
	text := "services of two active channels would provide the same interface: " + strings.Join(found, "; ")
	return op.RefuseOrWarn(op.Settings.Force, model.RuleS3, text)
}

// RefuseMixedVersions returns an error if processes of a changed service report different versions: after
// the release, requests use both colours.
func RefuseMixedVersions(op *operation.Operation) error {
	var mixed []string
	changed := op.Doc.Clone()
	changed.Services = slices.DeleteFunc(changed.Services, op.Settings.IsUnchanged)
	op.Roster.WithLock(func(r *roster.Roster) { mixed = r.MixedVersions(changed) })
	if len(mixed) == 0 {
		return nil
	}
	text := "these services run in more than one version: " + strings.Join(mixed, "; ")
	return op.RefuseOrWarn(op.Settings.AllowMixedVersions, model.RuleStepOrder, text)
}
