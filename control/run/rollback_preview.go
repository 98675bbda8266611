package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/reporting"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/network"
	"github.com/bluegreen-go/bluegreen/internal/shell"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RollbackPreview describes what a rollback does from the present state.
type RollbackPreview struct {
	// Aborts means that the rollback begins with an abort, which needs no deployment.
	Aborts bool `json:"aborts"`
	// WhyNoAbort says why users must wait for a deployment of the old code.
	WhyNoAbort string `json:"whyNoAbort,omitempty"`
	// Lead is the colour that is withdrawn or deployed next.
	Lead sdk.Color `json:"lead"`
	// Actions describes the shifts of traffic and the deployments, in their order.
	Actions []string `json:"actions"`
	// Warnings names what callers lose, and the services that stay down.
	Warnings []string `json:"warnings,omitempty"`
	// CannotDeploy says why this process cannot do the deployments; "" if no reason is known.
	CannotDeploy string `json:"cannotDeploy,omitempty"`
}

// PreviewRollback returns what the input [Rollback] would do, or what is left of a rollback in
// progress. It changes nothing. The error is that of [Runner.Submit].
func (r *Runner) PreviewRollback(ctx context.Context, channel string) (*RollbackPreview, error) {
	rec, err := r.Get(ctx, channel)
	if err != nil {
		return nil, err
	}
	if rec.State.Over() || slices.Contains(rec.Legal(), Rollback) {
		if err := r.prepareInput(ctx, rec, Rollback); err != nil {
			return nil, err
		}
		if rec.State, rec.Code, err = rec.next(Rollback); err != nil {
			return nil, err
		}
	}
	ch, err := r.loadChannel(ctx, channel)
	if err != nil {
		return nil, err
	}
	var reports []sdk.Report // they only add the names of callers
	if !reporting.IsLarge(ch) {
		reports, _ = r.store.ChannelReports(ctx, ch)
	}
	p := &RollbackPreview{Aborts: rec.State.Status == Aborting, Warnings: rec.describeLosses(ch, reports)}
	if rec.State.Rollback {
		p.WhyNoAbort = rec.whyNoAbort
	} else if p.Aborts && rec.plan.Deploy.Manual && rec.Step().Phase == plan.Redeploying {
		p.Warnings = append(p.Warnings, fmt.Sprintf("no process of %s has the new code yet; if you have begun to deploy it, stop that now", rec.First().Other()))
	}
	if p.Aborts && len(rec.awaitedServices) > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("the %s processes of %s do not report; the rollback waits up to %v for them to reconnect, and otherwise deploys the old code first",
			rec.First().Other(), strings.Join(rec.awaitedServices, ", "), documents.ReconnectTime))
	}
	if p.addActions(rec, ch) && r.deployer == nil {
		if err := checkDeployment(ctx, rec.plan.Deploy); err != nil {
			p.CannotDeploy = err.Error()
		}
	}
	return p, nil
}

// addActions moves the record to the end of its rollback, and reports whether that deploys anything.
func (p *RollbackPreview) addActions(rec *Record, ch *sdk.Channel) (deploys bool) {
	withdrawn := sdk.Neutral
	for err := error(nil); err == nil && !rec.State.Over(); {
		step, in := rec.Step(), Done
		switch rec.State.Status {
		case Aborting:
			step = plan.Step{Kind: plan.Withdraw, Color: rec.First()}
		case Waiting:
			in = Continue
		}
		switch p.Lead = cmp.Or(p.Lead, step.Color); {
		case step.Kind == plan.Withdraw && step.Color != withdrawn:
			code := "has the old code"
			if withdrawn = step.Color; rec.Code.Of(withdrawn.Other()).Wants == NewCode {
				code = "still has the new code"
			}
			p.Actions = append(p.Actions, fmt.Sprintf("shift all traffic to %s, which %s", withdrawn.Other(), code))
		case step.Kind == plan.DeployTo:
			if names := rec.describeConfig(); names != "" {
				p.Actions = append(p.Actions, fmt.Sprintf("take the new content of %s back on %s", names, step.Color))
			}
			for _, d := range rec.deployments(ch, step.Color) {
				p.Actions, deploys = append(p.Actions, describeRestore(d)), true
			}
		case step.Kind == plan.Finish:
			p.Actions = append(p.Actions, "end the release with the old code on both colours")
		}
		rec.State, rec.Code, err = rec.next(in)
	}
	return deploys
}

func describeRestore(d Deployment) string {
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
func (r *Record) describeLosses(ch *sdk.Channel, reports []sdk.Report) (lines []string) {
	now := difference.Compare(ch, reports, nil)
	for _, d := range r.Facts.Differences {
		if !difference.AddsCallable(d) {
			continue
		}
		line := fmt.Sprintf("the old code does not have %s %s", d.Kind, d.Name)
		if callers := now.OutsideCallers(d); len(callers) > 0 {
			line += "; calls from " + strings.Join(callers, ", ") + " to it will fail"
		}
		lines = append(lines, line)
	}
	for _, service := range r.Facts.External {
		if r.State.Deployed && r.deploysService(service) && r.Facts.Before[service] == "" && !slices.Contains(r.plan.Add, service) {
			lines = append(lines, fmt.Sprintf("the old version of service %s is unknown; the deployment must find it without BLUE_GREEN_VERSIONS, and the rollback cannot check it", service))
		}
	}
	for _, service := range slices.Sorted(maps.Keys(r.Facts.Down)) {
		lines = append(lines, fmt.Sprintf("service %s is down with the old code; the rollback does not wait for it", service))
	}
	return lines
}

// deployCheckTimeout limits the check of a deployment method.
const deployCheckTimeout = 3 * time.Second

// checkDeployment returns an error if this process certainly cannot deploy. It deploys nothing.
func checkDeployment(ctx context.Context, d plan.Deploy) error {
	ctx, cancel := context.WithTimeout(ctx, deployCheckTimeout)
	defer cancel()
	switch method := d.Method().(type) {
	case plan.Command:
		if err := shell.Check(ctx, string(method)); err != nil && ctx.Err() == nil {
			return fmt.Errorf("deploy.command: %w", err)
		}
	case plan.URL:
		u, err := url.Parse(string(method))
		if err != nil {
			return errors.New("deploy.url is not a valid URL")
		}
		if proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: u}); proxy != nil {
			return nil // only the proxy knows whether the server is reachable
		}
		conn, err := network.Dial(ctx, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), u.Scheme)))
		if err != nil {
			return fmt.Errorf("deploy.url: %w", err)
		}
		return conn.Close()
	}
	return nil
}
