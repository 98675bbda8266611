package release

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Fix is like [Runner.Replace], for a release that ends an outage. A credential in its plan then causes a warning, not a
// refusal.
func (r *Runner) Fix(ctx context.Context, text, stage string) (*record.Record, error) {
	return r.asUrgent().Replace(ctx, text, stage)
}

func (r *Runner) asUrgent() *Runner {
	urgent := *r
	urgent.isUrgent = true
	return &urgent
}

// refuseCredentials returns an error that wraps [record.ErrIllegal] if the plan of a new release contains a credential. It only
// warns if the release is a way out of trouble, or if an earlier stage has stored the same text.
func (r *Runner) refuseCredentials(rec *record.Record, services []string) error {
	err := plan.CheckCredentials(rec.Plan, services...)
	switch {
	case err == nil:
	case r.isUrgent, rec.Facts.IsRevert, followsAnotherStage(rec):
		r.log.Warn("release: "+err.Error(), "channel", rec.Channel)
	default:
		return message.Error(message.OfError(err), record.ErrIllegal)
	}
	return nil
}

func followsAnotherStage(rec *record.Record) bool {
	whole, err := plan.Parse(rec.Plan)
	return err == nil && whole.StageNames()[0] != rec.Stage
}
