package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store/internal/drain"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// HasNewCodeOnStableColor reports whether the stable colour, which keeps the old code during a release, has
// new code too. store.Store.Renewed has the details.
func HasNewCodeOnStableColor(ctx context.Context, s *storage.Client, channel string) (renewed bool, err error) {
	entries, err := s.History(ctx, channel)
	out, stable := false, sdk.Neutral
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		stable = ch.Gray().Other()
		switch {
		case !ch.IsActive(), ch.Stage.Of(ch.Gray()) == sdk.Out:
			out, renewed = false, false
		case ch.Stage.Of(stable) == sdk.Out:
			out = true
		default:
			renewed = out
		}
	}
	if err != nil || !renewed {
		return false, err
	}
	cert, err := drain.LastCertificate(ctx, s, channel, stable)
	if err != nil || cert == nil {
		return renewed, err
	}
	old := drain.CertifiedBootIDs(cert)
	reports, err := s.Backend.Agents(ctx)
	return !slices.ContainsFunc(reports, func(r sdk.Report) bool { return old[r.Identity.Boot] }), err
}

// LastLiftTime returns when a colour was last released from zero, as far as the history shows.
// store.Store.Lifted has the details.
func LastLiftTime(ctx context.Context, s *storage.Client, channel string) (at time.Time, err error) {
	entries, err := s.History(ctx, channel)
	isAtZero := false
	for _, e := range entries {
		ch, parseErr := e.Channel()
		if parseErr != nil {
			continue // a document of a newer version
		}
		if isAtZero && ch.Zero == nil {
			at = e.At
		}
		isAtZero = ch.Zero != nil
	}
	return at, err
}
