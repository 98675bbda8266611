package reconciler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// steerRelease keeps the release running, and begins, replaces or takes back a release when the
// templates have changed.
func (p *pass) steerRelease(ctx context.Context) error {
	p.recordRejections(ctx)
	last := p.state.Progress
	if last.IsRunning() {
		if err := p.session.KeepRunning(p.state.Record); err != nil {
			return err
		}
	} else if !p.state.IsIdle() {
		return nil // an operator runs a release without the controller
	}
	checkErr := p.checkNewServices(ctx) // it must not delay an abort
	isCollected := p.collector.isCollected(p.situation(), p.collectTime())
	if isCollected {
		p.status.memory = p.status.memory.Collect(p.situation())
	}
	s := p.situation()
	table, d := s.Table(), decision.Decide(s)
	p.status.memory = p.status.memory.Remember(table)
	p.hasNextChange = slices.ContainsFunc(table, decision.Service.HasChange)
	switch {
	case d.IsEmpty(), d.Begin != nil && p.plan == nil:
		return p.continueAfterPods(ctx)
	case p.isReplacingPods():
		return nil
	case !isCollected && !d.IsUrgent:
		p.isCollecting = true
		return nil
	case d.Begin != nil && checkErr != nil:
		return checkErr
	}
	if err := p.suspendAdoptions(ctx); err != nil {
		return err
	}
	if d.Begin == nil {
		return p.takeBack(ctx, d)
	}
	return p.begin(ctx, s, d)
}

// situation returns what the pass knows about the services whose changes go through releases.
func (p *pass) situation() decision.Situation {
	s := decision.Situation{Templates: decision.Code{}, Colors: p.view.Code(), Memory: p.status.memory, IsChangingMembers: p.isChangingMembers()}
	if p.state != nil {
		s.Last, s.Faulty = p.state.Progress, session.FaultyServices(p.view, p.state)
	}
	for _, t := range p.templates {
		if !p.isReleased(t) {
			continue
		}
		s.Templates[t.snapshot.Service] = t.snapshot.Version
		if p.isDown(t.asService()) {
			s.Down = append(s.Down, t.snapshot.Service)
		}
	}
	for _, t := range p.invalidTemplates {
		if name := t.serviceName(); s.Templates[name] == "" { // otherwise it claims the service of a valid template
			s.Invalid = append(s.Invalid, name)
		}
	}
	return s
}

// isDown reports whether no colour serves the service. The pods of a colour that is out do not count.
func (p *pass) isDown(s *cluster.Service) bool {
	isOut := func(color sdk.Color) bool {
		return p.state != nil && p.state.Channel != nil && p.state.Channel.StageOf(color) == sdk.Out
	}
	return (s.Colors.Blue.IsDown() || isOut(sdk.Blue)) && (s.Colors.Green.IsDown() || isOut(sdk.Green))
}

// isChangingMembers reports whether an adoption or a return is pending.
func (p *pass) isChangingMembers() bool {
	return slices.ContainsFunc(p.templates, func(t *template) bool { return !p.isReleased(t) }) ||
		slices.ContainsFunc(p.view.SortedServices(), func(s *cluster.Service) bool {
			return p.isLeaving(s) || s.Template != nil && len(s.Template.Pods) > 0 && !p.isAdoptionStopped(s)
		})
}

// takeBack gives the last release the input of a decision.
func (p *pass) takeBack(ctx context.Context, d decision.Decision) error {
	why, before, last := "the templates have changed", p.status.memory, p.state.Progress
	switch {
	case len(d.Interrupters) > 0:
		why = "the template of " + strings.Join(d.Interrupters, ", ") + " has changed"
	case d.Input == record.Pause:
		why = "another release must replace this one"
	}
	p.status.memory = before.After(d, last, func(service string) decision.Blame {
		return p.blameService(ctx, service, "replaced after it had failed: "+last.State.Why)
	})
	// A controller that starts after the input would otherwise reject the whole release. Without the status, that is the
	// smaller harm: withdrawn code must still stop.
	p.warn(p.status.storeMemory(ctx, p.object))
	err := p.say(ctx, d.Input, why)
	if err != nil {
		p.status.memory.History = before.History
	}
	if errors.Is(err, record.ErrIllegal) { // a gate or an operator may have been faster
		p.status.memory = before
	}
	p.findRejected()
	return err
}

// begin stores the revisions of the templates, and then the release.
func (p *pass) begin(ctx context.Context, s decision.Situation, d decision.Decision) error {
	ch := p.state.Channel
	if ch == nil {
		return nil // changeMembers creates it first
	}
	change := decision.ChangeOf(s, d.Begin, ch, p.plan.First)
	// The controller gives the serving colour all replicas. It cannot do that for a service that an operator has added.
	change.SkipsLoadTest = d.IsRevert && !slices.ContainsFunc(ch.Services, func(name string) bool { return p.view.Services[name] == nil })
	for _, t := range slices.Concat(p.templates, p.invalidTemplates) {
		version := d.Begin[t.serviceName()]
		if version != "" && t.Deployment != nil && t.Replicas() == 0 && (t.err == nil || t.service != nil) {
			change.ScaledToZero = append(change.ScaledToZero, t.serviceName())
		}
		if t.err == nil && version == t.snapshot.Version {
			if err := p.scope.Save(ctx, &t.snapshot); err != nil {
				return err
			}
		}
	}
	if s.Last != nil {
		p.status.memory = p.status.memory.BeforeRelease(d.Begin, s.Last, shorten(describeTakeBack(p.state.Record)))
	}
	if err := p.status.storeMemory(ctx, p.object); err != nil { // the new release replaces the record that shows the last rejection
		return err
	}
	name := time.Now().UTC().Format("20060102-150405")
	text, err := decision.PlanText(p.object, name, change)
	begin := p.session.Runner.Replace
	if d.IsRevert {
		begin = p.session.Runner.Revert
	} else if d.IsFix {
		begin = p.session.Runner.Fix
	}
	if err == nil {
		_, err = begin(ctx, text, "")
	}
	if err != nil {
		return fmt.Errorf("cannot begin a release: %w", err)
	}
	return p.readAgain(ctx)
}

// continueAfterPods repeats a step that has failed for lack of pods, once they are ready.
func (p *pass) continueAfterPods(ctx context.Context) error {
	if !p.state.Progress.IsRunning() || !session.CanContinue(p.view, p.state) {
		return nil
	}
	return p.say(ctx, record.Retry, "the pods are ready")
}

func (p *pass) say(ctx context.Context, in record.Input, why string) error {
	if _, err := p.session.Runner.Submit(ctx, p.object.Name, in, why); err != nil {
		return err
	}
	return p.readAgain(ctx)
}

// readAgain reads the state after this pass has changed the release.
func (p *pass) readAgain(ctx context.Context) error {
	p.hasSteered = true
	state, err := p.session.Read(ctx, p.view)
	if err != nil {
		return err
	}
	if p.state = state; state.Progress.IsRunning() {
		return p.session.KeepRunning(state.Record)
	}
	return nil
}

// handleAction gives the release the input from the annotation, and removes the annotation. After
// an error of Nacos, the annotation stays for the next pass.
func (p *pass) handleAction(ctx context.Context) error {
	text, isSet := p.object.Annotations[v1alpha1.AnnotationAction]
	if !isSet {
		return nil
	}
	// The log shows whether a controller has handled this annotation and was killed before it removed it.
	mark := "annotation in resource version " + p.object.ResourceVersion
	in, rec := record.Input(text), p.state.Record
	var err error
	switch {
	case !slices.Contains(record.OperatorInputs, in):
		err = fmt.Errorf("%w: want %s or one of %v", record.ErrIllegal, v1alpha1.ActionDeployNow, record.OperatorInputs)
	case in == record.Retry && p.retriesRejections():
		p.status.memory, p.rejected = p.status.memory.Retry(p.state.Progress), nil // the next release has the same templates again
		err = p.status.storeMemory(ctx, p.object)
	case rec == nil:
		err = fmt.Errorf("%w: the channel has had no release", record.ErrIllegal)
	case slices.ContainsFunc(rec.Log, func(c record.Change) bool { return strings.HasSuffix(c.Why.String(), mark) }):
	case in == record.Rollback:
		if err = p.suspendAdoptions(ctx); err != nil {
			break
		}
		fallthrough
	default:
		err = p.say(ctx, in, "an operator has asked for it with the "+mark)
	}
	if errors.Is(err, record.ErrIllegal) {
		p.status.emit(p.object, corev1.EventTypeWarning, "ActionRefused", fmt.Sprintf("action %q: %v", text, err))
	} else if err != nil {
		return fmt.Errorf("action %s: %w", text, err)
	}
	return p.removeAction(ctx, text)
}

// removeAction removes the annotation with the action, if it still has the text.
func (p *pass) removeAction(ctx context.Context, text string) error {
	path := "/metadata/annotations/" + v1alpha1.Group + "~1action"
	patch, err := json.Marshal([]map[string]string{{"op": "test", "path": path, "value": text}, {"op": "remove", "path": path}})
	if err != nil {
		return err
	}
	err = p.scope.Client.Patch(ctx, p.object.DeepCopy(), client.RawPatch(types.JSONPatchType, patch))
	if apierrors.IsInvalid(err) { // the annotation is gone or has changed
		return nil
	}
	return err
}
