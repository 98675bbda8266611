package release

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RollbackPreview describes what a rollback does from the present state.
type RollbackPreview struct {
	// Aborts means that the rollback begins with an abort, which needs no deployment.
	Aborts bool `json:"aborts"`
	// WhyNoAbort says why users must wait for a deployment of the old code.
	WhyNoAbort message.Message `json:"whyNoAbort,omitzero"`
	// Lead is the colour that is withdrawn or deployed next.
	Lead sdk.Color `json:"lead"`
	// Actions describes the shifts of traffic and the deployments, in their order.
	Actions []string `json:"actions"`
	// Warnings names what callers lose, and the services that stay down.
	Warnings []message.Message `json:"warnings,omitempty"`
	// CannotDeploy says why this process cannot do the deployments; "" if no reason is known.
	CannotDeploy string `json:"cannotDeploy,omitempty"`
	// LacksCommand means that this reason is a deployment that the runner was not given: see [WithCommands].
	LacksCommand bool `json:"lacksCommand,omitempty"`
	// Command is the deployment of the stored plan, without its secrets; "" if the rollback executes none.
	Command string `json:"command,omitempty"`
	// NeedsConfirmation means that a warning names a later release, and that the release is not the last one of its channel.
	NeedsConfirmation bool `json:"-"`
	// ShiftsFirst means that users get the old code before the next deployment.
	ShiftsFirst bool `json:"-"`
	// Course says how far this process takes the rollback.
	Course RollbackCourse `json:"-"`

	channel string
}

var (
	warnNotDeployed    = message.Declare("rollback.not-deployed", "no process of %s has the new code yet; if you have begun to deploy it, stop that now")
	warnAwaited        = message.Declare("rollback.awaited", "the %s processes of %s do not report; the rollback waits up to %s for them to reconnect, and otherwise deploys the old code first")
	warnUntouched      = message.Declare("rollback.untouched", "%s; the release has deployed nothing, so %s returns with its present processes")
	warnLacks          = message.Declare("rollback.lacks", "the old code does not have %s %s")
	warnCallers        = message.Declare("rollback.callers", "calls from %s to it will fail")
	warnUnknownVersion = message.Declare("rollback.unknown-version", "the old version of service %s is unknown; the deployment must find it without BLUE_GREEN_VERSIONS, and the rollback cannot check it")
	warnDown           = message.Declare("rollback.down", "service %s is down with the old code; the rollback does not wait for it")
)

func (p *RollbackPreview) warn(texts ...message.Message) { p.Warnings = append(p.Warnings, texts...) }

// PreviewRollback returns what [Runner.Rollback] would do, or what is left of a rollback in
// progress. It changes nothing. The error is that of [Runner.Submit].
func (r *Runner) PreviewRollback(ctx context.Context, channel string) (*RollbackPreview, error) {
	rec, _, err := r.loadForInput(ctx, channel)
	if err != nil {
		return nil, err
	}
	stored := *rec
	doubts := r.describeDoubtsAboutRollback(ctx, rec)
	if rec.State.Over() || rec.CheckInput(record.Rollback, nil) == nil {
		if err := r.prepareInput(ctx, rec, record.Rollback); err != nil {
			return nil, err
		}
		if rec.State, rec.Code, err = rec.Next(record.Rollback); err != nil {
			return nil, err
		}
	}
	ch, err := r.client().Rules(ctx, channel)
	if err != nil {
		return nil, err
	}
	var reports []sdk.Report // they only add the names of callers
	if !reporting.IsLarge(ch) {
		reports, _ = r.store.ChannelReports(ctx, ch)
	}
	p := &RollbackPreview{Aborts: rec.State.Status == record.Aborting, channel: channel}
	p.warn(doubts...)
	r.addLaterReleases(ctx, &stored, p)
	p.warn(describeLosses(rec, ch, reports)...)
	if err := plan.CheckCredentials(rec.Plan, ch.Services...); err != nil {
		p.warn(message.OfError(err))
	}
	whyNoAbort, awaited, _ := rec.RollbackChoice()
	if rec.State.RestoresSecondColor() {
		p.WhyNoAbort = whyNoAbort
	} else if p.Aborts && rec.ParsedPlan().Deploy.Manual && rec.Step().Phase == plan.Redeploying {
		p.warn(warnNotDeployed.New(message.Color(rec.First().Other())))
	}
	if p.Aborts && len(awaited) > 0 {
		p.warn(warnAwaited.New(message.Color(rec.First().Other()), strings.Join(awaited, ", "), fleet.ReconnectTime))
	}
	before := *rec
	if p.addActions(rec, ch) && r.deployer == nil {
		r.checkMayDeploy(ctx, &before, p)
	}
	p.Course = chooseCourse(p, r.caller, stored.State.IsRollback(), func() bool { return r.CanHandOver(ctx, &stored) })
	return p, nil
}

// checkMayDeploy adds to the preview why this host cannot deploy. That stops no rollback of a release that has deployed nothing.
func (r *Runner) checkMayDeploy(ctx context.Context, rec *record.Record, p *RollbackPreview) {
	commands := given.OfDeployment(rec.ParsedPlan())
	if len(commands) == 0 {
		if isUnknown := rec.ParsedPlan().Deploy.Method() == nil && !rec.ParsedPlan().IsConfigOnly(); isUnknown {
			p.CannotDeploy = rec.NeededVersion().String()
		}
		return
	}
	p.Command = commands[0].Redacted()
	failure, isGiven := steps.ErrNotGiven, len(r.commands.Missing(commands)) == 0
	if isGiven { // the check calls the shell, or connects to the server
		failure = steps.CheckDeployment(ctx, rec.ParsedPlan().Deploy)
	}
	if failure == nil {
		return
	}
	if st, err := r.store.Status(ctx, rec.Channel); err == nil && rec.HasDeployedNothing(st) {
		p.warn(warnUntouched.New(message.OfError(failure), message.Color(rec.First())))
		return
	}
	p.CannotDeploy, p.LacksCommand = failure.Error(), !isGiven
}

// addActions moves the record to the end of its rollback, and reports whether that deploys anything.
func (p *RollbackPreview) addActions(rec *record.Record, ch *sdk.Channel) (deploys bool) {
	withdrawn := sdk.Neutral
	for err := error(nil); err == nil && !rec.State.Over(); {
		step := rec.Step()
		in := record.Done
		switch rec.State.Status {
		case record.Aborting:
			step = plan.Step{Kind: plan.Withdraw, Color: rec.First()}
		case record.Waiting:
			in = record.Continue
		}
		p.Lead = cmp.Or(p.Lead, step.Color)
		switch {
		case step.Kind == plan.Withdraw && step.Color != withdrawn:
			code := "has the old code"
			withdrawn = step.Color
			if rec.Code.Of(withdrawn.Other()).Wants == record.NewCode {
				code = "still has the new code"
			} else if !deploys && ch.StageOf(withdrawn) != sdk.Out {
				p.ShiftsFirst = true
			}
			p.Actions = append(p.Actions, fmt.Sprintf("shift all traffic to %s, which %s", withdrawn.Other(), code))
		case step.Kind == plan.DeployTo:
			if names := rec.Facts.Config.Describe(); names != "" {
				p.Actions = append(p.Actions, fmt.Sprintf("take the new content of %s back on %s", names, step.Color))
			}
			for _, d := range rec.Deployments(ch, step.Color) {
				p.Actions = append(p.Actions, describeRestore(d))
				deploys = true
			}
		case step.Kind == plan.Finish:
			p.Actions = append(p.Actions, "end the release with the old code on both colours")
		}
		rec.State, rec.Code, err = rec.Next(in)
	}
	return deploys
}

func describeRestore(d record.Deployment) string {
	var parts []string
	for _, service := range d.Services {
		parts = append(parts, strings.TrimSpace(service+" "+d.Versions[service]))
	}
	for _, service := range d.Remove {
		parts = append(parts, "stop "+service)
	}
	return fmt.Sprintf("deploy the old code to %s: %s", d.Color, strings.Join(parts, ", "))
}

// describeLosses names what only the new code offers, with its callers outside the channel, and
// what the rollback cannot check or mend.
func describeLosses(rec *record.Record, ch *sdk.Channel, reports []sdk.Report) (lines []message.Message) {
	now := difference.Compare(ch, reports, nil)
	for _, d := range rec.Facts.Differences {
		if !difference.AddsCallable(d) {
			continue
		}
		line := warnLacks.New(d.Kind, d.Name)
		if callers := now.OutsideCallers(d); len(callers) > 0 {
			line = message.Join(line, warnCallers.New(strings.Join(callers, ", ")))
		}
		lines = append(lines, line)
	}
	for _, service := range rec.Facts.External {
		if rec.State.Deployed && rec.DeploysService(service) && rec.Facts.Before[service] == "" && !slices.Contains(rec.ParsedPlan().Add, service) {
			lines = append(lines, warnUnknownVersion.New(service))
		}
	}
	for _, service := range slices.Sorted(maps.Keys(rec.Facts.Down)) {
		lines = append(lines, warnDown.New(service))
	}
	return lines
}
