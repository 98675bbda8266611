package web

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// alertMemory is how long an alert counts as firing after Alertmanager last sent it.
	// Alertmanager must repeat a firing alert within this time: see
	// deploy/prometheus/alertmanager.yaml.
	alertMemory = 15 * time.Minute
	// maxFiring is the largest number of firing alerts that the panel remembers. Further alerts
	// take effect only when they arrive.
	maxFiring = maxAlertCount
	// recallLimit bounds the duration of one check of the remembered alerts.
	recallLimit = 10 * time.Second
)

// firingAlerts remembers the alerts that are firing. After an answer of 200, Alertmanager repeats
// an alert only after its repeat_interval. Without this memory, an alert would not stop a release
// that begins in between.
type firingAlerts struct {
	mu  sync.Mutex
	all map[[sha256.Size]byte]firingAlert
}

type firingAlert struct {
	alert

	at time.Time // when Alertmanager last sent it
}

// note remembers the firing alerts and forgets the resolved ones. It ignores alerts without a
// channel, and alerts without a start time: these were sent by hand and apply only once.
func (f *firingAlerts) note(alerts []alert, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[[sha256.Size]byte]firingAlert{}
	}
	for _, a := range alerts {
		if a.startsAt.IsZero() || a.channel == "" {
			continue
		}
		delete(f.all, a.id)
		if a.isFiring && len(f.all) < maxFiring {
			f.all[a.id] = firingAlert{a, now}
		}
	}
}

// current returns the firing alerts. It forgets alerts that are older than alertMemory.
func (f *firingAlerts) current(now time.Time) (all []alert) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.all, func(_ [sha256.Size]byte, a firingAlert) bool { return now.Sub(a.at) > alertMemory })
	for _, a := range f.all {
		all = append(all, a.alert)
	}
	return all
}

// recallAlerts applies the firing alerts to releases that began after the alerts were sent.
func (p *Panel) recallAlerts(s *snapshot) {
	ctx, cancel := context.WithTimeout(p.ctx, recallLimit)
	defer cancel()
	groups := slices.DeleteFunc(firingByChannel(p.firing.current(time.Now())), func(group []alert) bool {
		c := s.channel(group[0].channel)
		return c == nil || !c.doc.IsActive() || c.doc.Zero != nil
	})
	p.alarmAll(ctx, groups, func(i int, o outcome, cause *alert) {
		if o.Result != nothing {
			p.cfg.log.LogAttrs(ctx, slog.LevelInfo, "panel", slog.String("what", "alert"), slog.String("user", cause.from.name), slog.String("channel", o.Channel),
				slog.String("why", cause.why), slog.Int("alerts", len(groups[i])), slog.String("result", o.Result), slog.String("detail", o.Detail), slog.Time("began", cause.startsAt))
		}
	})
}
