package web

import (
	"context"
	"log/slog"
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
	maxFiring = 1000
	// recallLimit bounds the duration of one check of the remembered alerts.
	recallLimit = 10 * time.Second
)

// firingAlerts remembers the alerts that are firing. After an answer of 200, Alertmanager repeats
// an alert only after its repeat_interval. Without this memory, an alert would not stop a release
// that begins in between.
type firingAlerts struct {
	mu  sync.Mutex
	all []firingAlert
}

type firingAlert struct {
	alert alert
	from  user
	at    time.Time // when Alertmanager last sent it
}

// note remembers a firing alert and forgets a resolved one. It ignores alerts without a channel,
// and alerts without a start time: these were sent by hand and apply only once.
func (f *firingAlerts) note(from user, a *alert, now time.Time) {
	if a.StartsAt.IsZero() || a.Labels["channel"] == "" {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = slices.DeleteFunc(f.all, func(other firingAlert) bool { return other.alert.id() == a.id() })
	if a.Status == firing && len(f.all) < maxFiring {
		f.all = append(f.all, firingAlert{*a, from, now})
	}
}

// current returns the firing alerts. It forgets alerts that are older than alertMemory.
func (f *firingAlerts) current(now time.Time) []firingAlert {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = slices.DeleteFunc(f.all, func(a firingAlert) bool { return now.Sub(a.at) > alertMemory })
	return slices.Clone(f.all)
}

// recallAlerts applies the firing alerts to releases that began after the alerts were sent.
func (p *Panel) recallAlerts(s *snapshot) {
	ctx, cancel := context.WithTimeout(p.ctx, recallLimit)
	defer cancel()
	for _, f := range p.firing.current(time.Now()) {
		c := s.channel(f.alert.Labels["channel"])
		if c == nil || !c.doc.IsActive() || c.doc.Zero != nil {
			continue
		}
		if o := p.alarm(ctx, f.from, &f.alert); o.Result != nothing {
			p.cfg.log.LogAttrs(ctx, slog.LevelInfo, "panel", slog.String("what", "alert"), slog.String("user", f.from.name), slog.String("channel", o.Channel),
				slog.String("why", f.alert.why()), slog.String("result", o.Result), slog.String("detail", o.Detail), slog.Time("sent", f.at))
		}
	}
}
