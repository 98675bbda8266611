package actions

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReleaseRunner runs releases in the panel's process: those that begin on its pages, and those that have
// lost their runner. It is safe for concurrent use.
type ReleaseRunner struct {
	IsEnabled       bool // false: the panel runs no release
	IsLoginDisabled bool
	Store           *store.Store
	Commands        *given.Set // that the panel may execute, also if it only aborts
	RunnerOptions   []release.Option
	Logger          *slog.Logger
	Context         context.Context // stops all runners
	Goroutines      *sync.WaitGroup

	busyChannels           sync.Map // has the channels with a goroutine that runs or checks their release
	runningChannels        sync.Map // has those whose goroutine runs it
	locallyStartedReleases sync.Map // channel → name of the last release that began in this panel
}

// start runs a release that has just begun in this panel.
func (rs *ReleaseRunner) start(rec *record.Record) {
	if rs.IsEnabled {
		rs.locallyStartedReleases.Store(rec.Channel, rec.Release())
		rs.runInBackground(rec)
	}
}

// callerFor returns what this panel is for the release of a channel.
func (rs *ReleaseRunner) callerFor(channel string) release.Caller {
	switch _, isRunning := rs.runningChannels.Load(channel); {
	case !rs.IsEnabled:
		return release.Viewer
	case isRunning:
		return release.RunningService
	}
	return release.IdleService
}

// ResumeAbandoned runs the releases in the snapshot that no live process runs.
func (rs *ReleaseRunner) ResumeAbandoned(s *state.Snapshot) {
	if !rs.IsEnabled {
		return
	}
	for _, c := range s.Channels {
		if c.Release != nil && !c.Release.State.Over() {
			rs.runInBackground(c.Release)
		}
	}
}

// runInBackground runs a release in the background until it is over or the panel closes. It does nothing
// if another process runs the release, or while the panel is busy with the channel: the next round
// of the poller tries again.
func (rs *ReleaseRunner) runInBackground(rec *record.Record) {
	if _, isBusy := rs.busyChannels.LoadOrStore(rec.Channel, true); isBusy {
		return
	}
	rs.Goroutines.Go(func() {
		defer rs.busyChannels.Delete(rec.Channel)
		log := rs.Logger.With(slog.String("channel", rec.Channel), slog.String("release", rec.Release()))
		r := release.NewRunner(rs.Store, append([]release.Option{
			release.WithLogger(log), release.WithObserver(func(c record.Change) { log.Info("release: " + c.String()) }),
		}, rs.RunnerOptions...)...)
		if rec.CheckMayRun() != nil || !rs.hasNoRunner(r, rec) { // the pages say which version the release needs
			return
		}
		rs.runningChannels.Store(rec.Channel, true)
		defer rs.runningChannels.Delete(rec.Channel)
		if _, err := r.Run(rs.Context, rec.Channel); errors.Is(err, sdk.ErrConflict) {
			log.Info("release: the runner in this panel has ended", slog.Any("reason", err)) // such as a fix that replaces the release
		} else if err != nil && rs.Context.Err() == nil {
			log.Warn("release: the runner in this panel failed; it restarts at the next poll", slog.Any("error", err))
		} else if err != nil {
			log.Warn("release: the runner in this panel has stopped", slog.String("state", r.AnnounceInterruption(rs.Context, rec.Channel)))
		}
	})
}

// hasNoRunner reports whether no other process runs the release. A release that has just begun elsewhere
// has no heartbeat yet, and belongs to the process that has begun it.
func (rs *ReleaseRunner) hasNoRunner(r *release.Runner, rec *record.Record) bool {
	if name, _ := rs.locallyStartedReleases.Load(rec.Channel); name == rec.Release() {
		hasRunner, err := r.HasRunner(rs.Context, rec)
		return err == nil && !hasRunner
	}
	_, unattended := errors.AsType[*release.UnattendedError](r.Attended(rs.Context, rec))
	return unattended
}
