package alerts

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
)

const (
	// firingAlertTTL is how long an alert counts as firing after Alertmanager last sent it.
	// Alertmanager must repeat a firing alert within this time: see
	// deploy/prometheus/alertmanager.yaml.
	firingAlertTTL = 15 * time.Minute
	// maxFiringAlerts is the largest number of firing alerts that the panel remembers. Further alerts
	// take effect only when they arrive.
	maxFiringAlerts = maxAlertCount
	// reapplyTimeout bounds the duration of one check of the remembered alerts.
	reapplyTimeout = 10 * time.Second
)

// firingAlerts remembers the alerts that are firing. After an answer of 200, Alertmanager repeats
// an alert only after its repeat_interval. Without this memory, an alert would not stop a release
// that begins in between.
type firingAlerts struct {
	mu   sync.Mutex
	byID map[[sha256.Size]byte]firingAlert
}

type firingAlert struct {
	alert

	lastReceivedAt time.Time // when Alertmanager last sent it
}

// record remembers the firing alerts and forgets the resolved ones. It ignores alerts without a
// channel that their sender may stop, and alerts without a start time: these were sent by hand and apply only once.
func (f *firingAlerts) record(alerts []alert, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byID == nil {
		f.byID = map[[sha256.Size]byte]firingAlert{}
	}
	for _, a := range alerts {
		if a.startsAt.IsZero() || a.channel == "" || !a.sender.MayAlert(a.channel) {
			continue
		}
		delete(f.byID, a.id)
		if a.isFiring && len(f.byID) < maxFiringAlerts {
			f.byID[a.id] = firingAlert{a, now}
		}
	}
}

// unexpiredAlerts returns the firing alerts. It forgets alerts that are older than firingAlertTTL.
func (f *firingAlerts) unexpiredAlerts(now time.Time) (all []alert) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byID, func(_ [sha256.Size]byte, a firingAlert) bool { return now.Sub(a.lastReceivedAt) > firingAlertTTL })
	for _, a := range f.byID {
		all = append(all, a.alert)
	}
	return all
}

// ReapplyFiringAlerts applies the firing alerts to releases that began after the alerts were sent.
func (h *Receiver) ReapplyFiringAlerts(ctx context.Context, s *state.Snapshot) {
	ctx, cancel := context.WithTimeout(ctx, reapplyTimeout)
	defer cancel()
	groups := slices.DeleteFunc(groupFiringAlertsByChannel(h.firingAlerts.unexpiredAlerts(time.Now())), func(group []alert) bool {
		c := s.Channel(group[0].channel)
		return c == nil || !c.Doc.IsActive() || c.Doc.Zero != nil
	})
	h.applyToAllChannels(ctx, groups, func(i int, o outcome, cause *alert) {
		if o.Result != resultNoChange {
			h.Audit.Logger.LogAttrs(ctx, slog.LevelInfo, "panel", slog.String("what", "alert"), slog.String("user", cause.sender.Name), slog.String("channel", o.Channel),
				slog.String("why", cause.reason), slog.Int("alerts", len(groups[i])), slog.String("result", o.Result), slog.String("detail", o.Detail), slog.Time("began", cause.startsAt))
		}
	})
}
