package verdict

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// historyTimeout limits how long a verdict waits for the channel's history. It is sound without it.
const historyTimeout = 2 * time.Second

// shareRecord contains the shares that a [Monitor] knows.
type shareRecord struct {
	timeline reference.Timeline
	hasGap   bool // the channel's history may have revisions that the timeline lacks
}

// observe adds the present rules.
func (r *shareRecord) observe(ch *sdk.Channel) {
	if !r.timeline.Has(ch.Revision) && !r.timeline.Has(ch.Revision-1) {
		r.hasGap = ch.IsActive()
	}
	r.timeline = r.timeline.With(ch)
}

// readMissedShares adds the revisions that were published before the monitor's first call, or between two calls.
// After an error, the next call tries again.
func (m *Monitor) readMissedShares(ctx context.Context, ch *sdk.Channel, load func(context.Context, string) (string, error)) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	entries, err := documents.LoadHistory(ctx, load, ch.Name)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shares.hasGap = err != nil && !errors.Is(err, documents.ErrDamagedHistory) && !errors.Is(err, documents.ErrDamagedArchive) // another read would not repair it
	for _, e := range entries {
		if e.Revision > ch.Revision || m.shares.timeline.Has(e.Revision) {
			continue
		}
		if earlier, err := e.Channel(); err == nil {
			m.shares.timeline = m.shares.timeline.With(earlier)
		}
	}
}
