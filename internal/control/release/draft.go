package release

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// Draft is a release as [Runner.Replace] would store it.
type Draft struct {
	// Record is incomplete if Refusal is set.
	Record *record.Record
	// Refusal says why the release would not begin, apart from the findings of package preflight. It wraps
	// [ErrUnchanged] if the plan changes nothing.
	Refusal error
}

// Draft prepares the release of a plan, and stores nothing. Unlike [Runner.PreviewBegin], it does not wait for missing
// processes, so it suits a page.
func (r *Runner) Draft(ctx context.Context, text string) (Draft, error) {
	b, err := r.readPendingRelease(ctx, text, "")
	if err != nil {
		return Draft{}, err
	}
	b.skipsOutages = true
	if b.isReplacement = b.hasUnfinishedRelease(); b.isReplacement {
		r = r.asUrgent()
	}
	return Draft{b.record, r.withoutLog().prepareRelease(ctx, &b)}, nil
}
