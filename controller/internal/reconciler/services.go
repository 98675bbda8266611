package reconciler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Reasons of the events of a template.
const (
	reasonWaiting   = "Waiting"
	reasonReleasing = "Releasing"
	reasonReleased  = "Released"
	reasonStopped   = "Stopped"
)

// templateResult is what a team reads on its Deployment. Each new message is an event, so it contains no times or counts.
type templateResult struct{ reason, message string }

// reportServices writes the state of each service into the status of the Channel, and onto its template.
func (p *pass) reportServices(ctx context.Context) error {
	table := p.situation().Table()
	if p.state != nil { // without the release, the colours do not show which version is accepted
		p.status.memory = p.status.memory.Remember(table)
		p.services = p.describeServices(table)
	}
	var errs []error
	for _, t := range slices.Concat(p.templates, p.invalidTemplates) {
		if t.field != "" && t.Deployment != nil && t.Spec.Paused && !p.belongsToOtherChannel(t.Name) {
			row, _ := table.Find(t.serviceName())
			errs = append(errs, p.markTemplate(ctx, t, p.resultOf(row, t)))
		}
	}
	return errors.Join(errs...)
}

func (p *pass) belongsToOtherChannel(template string) bool {
	blue := p.view.Deployments[cluster.ColorName(template, sdk.Blue)]
	return blue != nil && blue.Labels[v1alpha1.LabelChannel] != p.object.Name
}

// markTemplate writes a result into the template's own status, for people and tools that judge each object by itself.
func (p *pass) markTemplate(ctx context.Context, t *template, r templateResult) error {
	status, kind, message := corev1.ConditionUnknown, corev1.EventTypeNormal, shorten(r.message)
	switch r.reason {
	case reasonReleased:
		status = corev1.ConditionTrue
	case reasonStopped:
		if kind = corev1.EventTypeWarning; !p.isSyncing { // otherwise the fix may be among the manifests of the pipeline
			status = corev1.ConditionFalse
		}
	}
	isNews := t.ReleasedMessage() != message
	err := p.scope.SetReleased(ctx, t.Deployment, status, message)
	if err == nil && isNews {
		p.status.emit(t.Deployment.Deployment, kind, r.reason, message)
	}
	return err
}

func (p *pass) describeServices(table decision.Table) []v1alpha1.ServiceStatus {
	progress := p.account
	if progress == nil && p.state.Progress != nil {
		progress = timeline.Of(p.state.Record, timeline.Input{})
	}
	rows, templates := []v1alpha1.ServiceStatus{}, slices.Concat(p.templates, p.invalidTemplates)
	for _, s := range table {
		var t *template
		if i := slices.IndexFunc(templates, func(t *template) bool { return t.serviceName() == s.Name }); i >= 0 {
			t = templates[i]
		}
		row := v1alpha1.ServiceStatus{
			Name: s.Name, State: s.State, Running: s.Running, Previous: s.Previous, Wanted: s.Wanted,
			Interruptions: s.Interruptions, Turn: s.Turn, Message: shorten(p.resultOf(s, t).message),
		}
		for _, r := range cmp.Or(progress, &timeline.Timeline{}).Services.Rows {
			if r.Name == s.Name && r.To == s.Wanted {
				row.Calls, row.Failed, row.Verdict, row.Note = r.Calls, r.Failed, string(r.Verdict), r.Note.String()
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// resultOf explains the state of a service to its team. t is nil if the template is deleted.
func (p *pass) resultOf(s decision.Service, t *template) templateResult {
	switch {
	case t != nil && t.err != nil:
		message := "this template is invalid: " + t.err.Error()
		if s.Running != "" {
			message += "; version " + s.Running + " keeps running"
		}
		return templateResult{reasonStopped, message}
	case s.Rejection != nil && s.Wanted == s.Running:
		return templateResult{reasonStopped, describeUnfinishedRollback(s.Rejection)}
	case t != nil && p.hasTemplate(t):
		return t.resultOfPods()
	case s.Rejection != nil:
		return templateResult{reasonStopped, describeRejection(s.Rejection)}
	case s.State == v1alpha1.ServiceCurrent && t == nil:
		return templateResult{reasonReleased, "the service is removed"}
	case s.State == v1alpha1.ServiceInRelease && !p.isBypassing:
		return p.resultOfRelease(s)
	case p.refusal != nil:
		return templateResult{reasonStopped, "no release can begin, because Channel " + p.object.Name + " is invalid: " + p.refusal.Error()}
	}
	return templateResult{reasonWaiting, "waits " + p.describeWait(s)}
}

// hasTemplate reports whether both colours have the template, and no release changes its service.
func (p *pass) hasTemplate(t *template) bool {
	switch {
	case !t.isOnBothColors():
		return false
	case p.state == nil:
		return p.isBypassing || !p.view.WasInRelease()
	}
	last := p.state.Progress
	return !last.IsRunning() || last.Old()[t.service.Name] == last.New()[t.service.Name]
}

// resultOfPods returns the result of a template that both colours have.
func (t *template) resultOfPods() templateResult {
	for _, color := range sdk.Colors {
		d := t.service.Colors.Of(color)
		if shortage := d.Shortage(min(1, d.Replicas()), d.Version(), 0); shortage != nil && shortage.IsStuck {
			return templateResult{reasonStopped, shortage.Text.String()}
		} else if shortage != nil {
			return templateResult{reasonWaiting, "waits for the pods of " + d.Name}
		}
	}
	return templateResult{reasonReleased, "both colours run this template"}
}

func (p *pass) resultOfRelease(s decision.Service) templateResult {
	last := p.state.Progress
	subject := "release " + last.Plan.Release
	if last.State.Status == record.Failed {
		return templateResult{reasonStopped, subject + " has failed: " + last.State.Why}
	}
	message := fmt.Sprintf("%s is %s; version %s has %s%% of the requests", subject, last.Step().Phase, s.Wanted, last.NewCodeShare(p.state.Channel))
	if s.Wanted == "" {
		message = fmt.Sprintf("%s is %s; it removes the service", subject, last.Step().Phase)
	}
	if last.State.Status == record.Waiting || last.State.Status == record.Paused {
		message += "; the release waits for an operator"
	}
	return templateResult{reasonReleasing, message}
}

// describeWait says what a service waits for.
func (p *pass) describeWait(s decision.Service) string {
	switch {
	case p.isBypassing:
		return "for the end of the action " + v1alpha1.ActionDeployNow
	case p.state == nil:
		return "until the controller can read the channel in Nacos"
	}
	last := p.state.Progress
	switch {
	case s.IsMember && !s.HasChange():
		return "until both colours have this version again"
	case p.isCollecting:
		return "for further changes of the templates, for up to " + (maxCollectRounds * p.collectTime()).String()
	case last.IsRunning() && last.IsAborted():
		return "for the next release; release " + last.Plan.Release + " is " + describeTakeBack(p.state.Record)
	case last.IsRunning():
		return "for the end of release " + last.Plan.Release + ", which changes " + strings.Join(last.Members(), ", ")
	case !p.state.IsIdle():
		return "for the end of a release that an operator runs"
	case p.isChangingMembers():
		return "until the Channel has adopted or returned its Deployments"
	}
	return "for its release to begin; see status.blockers of Channel " + p.object.Name
}

// describeRejection tells a team whose fault the stop was, and what ends it.
func describeRejection(c *v1alpha1.RejectedChange) string {
	advice := "this template was taken back, and no service is known to be the cause; change or revert the template"
	switch {
	case c.Cause == "":
	case decision.IsRefusedRemoval(*c):
		advice = "the removal was refused; it is tried again after the next accepted release"
	case c.Cause == c.Service:
		advice = "this template was taken back for its own fault; fix or revert it"
	default:
		advice = "this template was taken back for a fault of " + c.Cause + ", to which calls or messages connect it; it continues when " + c.Cause + " is fixed or reverted"
	}
	return advice + "; release " + c.Release + " was " + c.Reason
}

// describeUnfinishedRollback explains a rejected change that is still deployed.
func describeUnfinishedRollback(c *v1alpha1.RejectedChange) string {
	state, next := "this template was taken back, but still runs", "a release restores version "+c.KeptVersion
	if c.Version == "" {
		state = "the removal was taken back, but the service is still absent"
	}
	switch c.KeptVersion {
	case c.Version:
		next = "the release that undoes it was taken back too; change the template, or set the annotation " + v1alpha1.AnnotationAction + "=retry to accept it"
	case "":
		next = "a release removes the service"
	}
	return state + "; " + next + "; release " + c.Release + " was " + c.Reason
}
