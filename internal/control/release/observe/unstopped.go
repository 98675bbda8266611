package observe

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordUnstoppedCode records the new code that still works at the end of an abort or a way back.
func (r Reader) recordUnstoppedCode(ctx context.Context, rec *record.Record, reports []sdk.Report) {
	doc, err := r.Store.With(noRetries).Document(ctx, rec.Channel)
	if err != nil {
		if ctx.Err() == nil {
			r.Log.Warn("release: failed to check whether new code runs without a colour", "channel", rec.Channel, "error", err)
		}
		return
	}
	ch := doc.Clone()
	ch.Services = append(ch.Services, rec.AddedOrRemovedServices()...) // the last step removes the added ones
	roster := fleet.NewRoster()
	roster.Observe(time.Now(), reports)
	found := preflight.Run(&preflight.Snapshot{
		Channels: []*preflight.Channel{{Channel: ch, Roster: roster}}, Reports: reports, IsWayBack: true,
		Need: func(string, sdk.Color) int { return 0 }, MayHaveNewCode: rec.MayHaveNewCode,
	}, preflight.Back)
	rec.Facts.Unstopped = found.With(preflight.FailAtEnd).String()
}
