package worker

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
)

// isCut reports whether an item was cancelled while its loop stops, although the rules let it finish. ctx and err
// are those of its handler.
func (w *Worker) isCut(ctx context.Context, err error) bool {
	isStopping := w.loopCtx.Err() != nil && w.itemCtx.Err() == nil
	return isStopping && (errors.Is(ctx.Err(), context.Canceled) || errors.Is(err, context.Canceled))
}

// recordCut counts a cut item for the report. It logs the first one of a stop.
func (w *Worker) recordCut() {
	r := w.runner
	r.mu.Lock()
	if r.cut.Items == 0 {
		r.cut = cutwork.Cut{Worker: r.group, After: time.Since(w.stopRequestedAt)}
	}
	r.cut.Items++
	cut := r.cut
	r.mu.Unlock()
	if cut.Items == 1 {
		r.log.Warn("bluegreen: a running item was cancelled while its worker stops: "+cutwork.Remedy, "after", cut.After.Round(time.Second))
	}
	r.client.Recheck()
}

// cutSection returns the section [cutwork.Section], or nil.
func (r *runner) cutSection() any {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cut.Items == 0 {
		return nil
	}
	return r.cut
}
