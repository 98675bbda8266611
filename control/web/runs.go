package web

import (
	"errors"
	"log/slog"
	"sync"

	"github.com/bluegreen-go/bluegreen/control/run"
)

// WithRuns makes the panel run releases: those that begin on its pages, and those that no longer
// have a running process. It does not run a release while another process runs it. The commands of
// a plan are executed in the panel's process. Without a login, the panel therefore accepts no new
// plan with commands.
func WithRuns(opts ...run.Option) Option {
	return optionFunc(func(c *config) { c.runs, c.runner = true, opts })
}

// runs lists the channels with a release that this panel runs or starts.
type runs struct {
	mu    sync.Mutex
	all   map[string]bool
	begun map[string]string // channel → the last release that began in this panel
}

func newRuns() *runs { return &runs{all: map[string]bool{}, begun: map[string]string{}} }

// begin records that a release began in this panel.
func (r *runs) begin(rec *run.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begun[rec.Channel] = rec.Release()
}

func (r *runs) hasBegun(rec *run.Record) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.begun[rec.Channel] == rec.Release()
}

func (r *runs) take(channel string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all[channel] {
		return false
	}
	r.all[channel] = true
	return true
}

func (r *runs) leave(channel string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.all, channel)
}

// takeOver runs the releases in the snapshot that no live process runs.
func (p *Panel) takeOver(s *snapshot) {
	if !p.cfg.runs {
		return
	}
	for _, c := range s.channels {
		if c.release != nil && !c.release.State.Over() {
			p.runRelease(c.release)
		}
	}
}

// runRelease runs a release in the background until it is over or the panel closes. It does nothing
// if another process runs the release, or while the panel is busy with the channel: the next round
// of the poller tries again.
func (p *Panel) runRelease(rec *run.Record) {
	if !p.runs.take(rec.Channel) {
		return
	}
	p.work.Go(func() {
		defer p.runs.leave(rec.Channel)
		log := p.cfg.log.With(slog.String("channel", rec.Channel), slog.String("release", rec.Release()))
		r := run.NewRunner(p.store, append([]run.Option{
			run.WithLogger(log), run.WithObserver(func(c run.Change) { log.Info("release: " + c.String()) }),
		}, p.cfg.runner...)...)
		if !p.isFree(r, rec) {
			return
		}
		if _, err := r.Run(p.ctx, rec.Channel); err != nil && p.ctx.Err() == nil {
			log.Warn("release: this panel has stopped running it and tries again", slog.Any("error", err))
		}
	})
}

// isFree reports whether no other process runs the release. A release without any heartbeat may be
// run by a process of an earlier version, unless it began in this panel.
func (p *Panel) isFree(r *run.Runner, rec *run.Record) bool {
	if p.runs.hasBegun(rec) {
		hasRunner, err := r.HasRunner(p.ctx, rec)
		return err == nil && !hasRunner
	}
	_, unattended := errors.AsType[*run.UnattendedError](r.Attended(p.ctx, rec))
	return unattended
}
