package preview

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Document is one document that a release publishes.
type Document struct {
	// At is the index of the step in [plan.Plan.Steps].
	At      int
	Step    plan.Step
	Channel *sdk.Channel
	// Silent means that the document takes a colour out. It is published only after the colour has
	// no requests in flight.
	Silent bool
}

// documents returns the documents that a release publishes, in order. It omits publishes that
// repeat a document only to make processes report. ch is the channel before the release and is
// treated as idle. If a rule forbids a step, Documents returns the error of that rule.
func documents(ch *sdk.Channel, p *plan.Plan) ([]Document, error) {
	d := &documentBuilder{current: ch.Clone()}
	d.current.State, d.current.Share, d.current.Stage = sdk.Idle, sdk.Both(1), sdk.Both(sdk.Full)
	for i, step := range p.Steps() {
		d.stepIndex, d.step = i, step
		if err := d.addStepDocuments(p); err != nil {
			return d.documents, fmt.Errorf("step %d, %s: %w", i+1, step, err)
		}
	}
	return d.documents, nil
}

type documentBuilder struct {
	current   *sdk.Channel
	documents []Document
	stepIndex int
	step      plan.Step
}

// publish appends the next document if it may follow the previous one. It assumes that all
// processes have converged in between.
func (d *documentBuilder) publish(next *sdk.Channel, err error) error {
	if err != nil {
		return err
	}
	shown := transition.Proof{Serving: sdk.Both(d.current.Revision), Claimed: true}
	if err := transition.Check(d.current, next, shown); err != nil {
		return err
	}
	silent := false
	for _, c := range sdk.Colors {
		silent = silent || d.current.IsActive() && d.current.Stage.Of(c) > sdk.Out && next.Stage.Of(c) == sdk.Out
	}
	d.current = next
	d.documents = append(d.documents, Document{At: d.stepIndex, Step: d.step, Channel: next, Silent: silent})
	return nil
}

func (d *documentBuilder) addStepDocuments(p *plan.Plan) error {
	color := d.step.Color
	switch d.step.Kind {
	case plan.Activate:
		return d.publish(transition.Activate(d.current, sdk.Release{ID: p.Release, Stable: p.First.Other(), Jitter: sdk.Duration(p.Jitter)}))
	case plan.Share:
		if d.current.Share == d.step.Share {
			return nil
		}
		return d.publish(transition.SetShare(d.current, d.step.Share))
	case plan.Promote:
		if d.current.Stage.Of(color) == sdk.Full {
			return nil
		}
		return d.publish(transition.Promote(d.current, color))
	case plan.Open:
		return d.publish(transition.RegisterColor(d.current, color))
	case plan.Close:
		return d.addDrainDocuments(color)
	case plan.Finish:
		if d.current.Stage != sdk.Both(sdk.Full) || d.current.Share.Blue != d.current.Share.Green {
			if err := d.publish(transition.EqualizeShares(d.current)); err != nil {
				return err
			}
		}
		return d.publish(transition.Deactivate(d.current))
	}
	return nil // deployments and operators publish nothing
}

func (d *documentBuilder) addDrainDocuments(color sdk.Color) error {
	if d.current.Share.Of(color) > 0 {
		if err := d.publish(transition.StopNewRequests(d.current, color)); err != nil {
			return err
		}
	}
	if d.current.Stage.Of(color) > sdk.Registered {
		if err := d.publish(transition.MoveConsumersAndJobs(d.current, color)); err != nil {
			return err
		}
	}
	return d.publish(transition.TakeOut(d.current, color))
}
