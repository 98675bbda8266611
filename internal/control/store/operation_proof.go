package store

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// collectProof collects the evidence that store.Check needs for the publish of next. It reads only the parts
// that next needs.
func (op *operation) collectProof(ctx context.Context, next *sdk.Channel) (p transition.Proof, err error) {
	p.Forced = op.settings.Force
	if next.IsActive() && (!op.doc.IsActive() || !transition.HaveSameServices(op.doc.Channel, next)) {
		if p.Claimed, err = op.store.ownsServices(ctx, next); err != nil {
			return p, err
		}
	}
	var entries []documents.Entry
	for _, c := range sdk.Colors {
		if !fleet.IsColorServing(op.doc.Channel, c) || fleet.IsColorServing(next, c) {
			continue
		}
		if entries == nil {
			if entries, err = op.store.History(ctx, op.doc.Name); err != nil && ctx.Err() == nil {
				op.Warn(message.OfError(err))
			}
		}
		p.Serving = p.Serving.With(c.Other(), op.provenServingRevision(entries, c.Other()))
	}
	return p, nil
}

// provenServingRevision returns a revision at which all processes of the colour have converged, if the
// colour has been in since then. Otherwise it returns 0.
func (op *operation) provenServingRevision(entries []documents.Entry, color sdk.Color) int64 {
	since, at := firstServingRevision(entries, op.doc, color, op.store.state.history.parse), int64(0)
	op.roster.WithLock(func(r *roster.Roster) { at = r.LowestConvergedRevision(op.doc.Channel, color) })
	if since == 0 || at < since {
		return 0
	}
	return min(at, op.doc.Revision)
}

// firstServingRevision returns the first revision since which the colour has been in without a break, up
// to doc. It returns 0 if the colour is out in doc. A gap in the history counts as a break.
func firstServingRevision(entries []documents.Entry, doc Doc, color sdk.Color, parse func(documents.Entry) (*sdk.Channel, error)) int64 {
	if !fleet.IsColorServing(doc.Channel, color) {
		return 0
	}
	since := doc.Revision
	for _, e := range slices.Backward(entries) {
		if e.Revision >= doc.Revision {
			continue
		}
		ch, err := parse(e)
		if err != nil || e.Revision != since-1 || !fleet.IsColorServing(ch, color) {
			break
		}
		since = e.Revision
	}
	return since
}
