package observe

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// recordGaps adds the work that the release does not control to the record. hasConverged means that all
// processes have just reported. Otherwise the sender of some work may only be missing.
func (r Reader) recordGaps(ctx context.Context, rec *record.Record, hasConverged bool) {
	s := r.Store.With(noRetries)
	doc, err := s.Document(ctx, rec.Channel)
	if err != nil {
		return // a notice must not delay the release
	}
	reports, unreadable := s.ChannelReports(ctx, doc.Channel)
	for _, gap := range s.Coverage(ctx, doc.Channel, reports).Gaps {
		if !gap.RestsOnAbsence() || hasConverged && unreadable == nil {
			rec.Facts.Gaps = rec.Facts.Gaps.With(record.Gap{Service: gap.Service, Kind: string(gap.Kind), Text: gap.Text})
		}
	}
}
