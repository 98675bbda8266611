package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var textCannotBar = message.Declare("setup.cannot-bar", "failed to publish the rule that keeps work from the processes without a colour: %v")

// barUncoloredCode publishes the processes without a colour that make a step fail in the field barred. They
// have no stage, so nothing else would keep work from their untested code.
func (op *operation) barUncoloredCode(ctx context.Context, found preflight.Findings) {
	next, isChanged := transition.NextRevision(op.doc.Channel), false
	for _, f := range found.With(preflight.Refuse) {
		for _, id := range f.ToBar {
			isChanged = next.Bar(id) || isChanged
		}
	}
	if !isChanged {
		return
	}
	if err := op.Publish(ctx, next, nil, noteBar.New()); err != nil {
		op.Warn(textCannotBar.New(err))
	}
}
