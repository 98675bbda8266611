package status

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Board is the current state of a channel and its release.
type Board struct {
	*store.Status
	// Release is the last release of the channel. It is nil if there never was one.
	Release *record.Record `json:"release,omitempty"`
	// Unattended explains that no process runs the release, and how to continue. It is zero if a
	// process may be running it.
	Unattended message.Message `json:"unattended,omitzero"`
	// HoldLeft is the remaining time for which the release holds the current step.
	HoldLeft time.Duration `json:"holdLeft,omitempty"`
	// WaitsFor is the condition that the step waits for, if the wait has a known end. WaitLeft is
	// the minimum time left.
	WaitsFor message.Message `json:"waitsFor,omitzero"`
	WaitLeft time.Duration   `json:"waitLeft,omitempty"`
	// Measured is the number of requests per minute that the share has given to each colour under the
	// present rules, see [verdict.Drawn]. It is nil if there are none.
	Measured *sdk.PerColor[int64] `json:"measured,omitempty"`
	// Health compares the new code with the old. It is nil while the colours are not compared.
	Health *verdict.Health `json:"health,omitempty"`
	// Harm is the result of [record.Record.Harm].
	Harm string `json:"harm,omitempty"`
	// Timeline is the account of Release. It is nil without one, and during a release by hand.
	Timeline *timeline.Timeline `json:"-"`
}

// Verdict returns the text of Health. While the colours are not compared, it returns Harm, the last
// verdict of the release, or "".
func (b *Board) Verdict() string {
	switch {
	case b.Health != nil:
		return b.Health.String()
	case b.Harm != "":
		return b.Harm
	case b.Release != nil && (!b.Release.State.Over() || !b.Channel.IsActive()):
		return b.Release.LastVerdict().String()
	}
	return ""
}

// Legal returns the result of [record.Possible].
func (b *Board) Legal() []record.Input { return record.Possible(b.Release, b.Status) }

// Watcher reads the state of one channel repeatedly. It must be used by one goroutine only.
type Watcher struct {
	store   *store.Store
	runner  *release.Runner
	channel string
	monitor verdict.Monitor
}

// NewWatcher returns a watcher for a channel.
func NewWatcher(s *store.Store, channel string) *Watcher {
	return &Watcher{store: s, runner: release.NewRunner(s), channel: channel}
}

// Look returns the current state of the channel.
func (w *Watcher) Look(ctx context.Context) (*Board, error) {
	doc, err := w.store.Document(ctx, w.channel)
	if err != nil {
		return nil, err
	}
	reports, unreadable := w.store.ChannelReports(ctx, doc.Channel)
	return w.LookWith(ctx, reports, unreadable)
}

// LookWith is like [Watcher.Look], for callers that watch several channels. They pass the reports
// of all processes, and the error for reports that could not be read.
func (w *Watcher) LookWith(ctx context.Context, reports []sdk.Report, unreadable error) (*Board, error) {
	st, err := w.store.StatusWith(ctx, w.channel, reports, unreadable)
	if err != nil {
		return nil, err
	}
	b := &Board{Status: st}
	var blocked timeline.Blocked
	var isUnattended bool
	rec, err := w.runner.Get(ctx, w.channel)
	switch {
	case errors.Is(err, record.ErrNoRelease):
	case err != nil:
		return nil, err
	default:
		b.Release = rec
		if err := w.runner.Attended(ctx, rec); err != nil {
			b.Unattended = message.OfError(err).Abridge(Line(err))
			_, isUnattended = errors.AsType[*release.UnattendedError](err)
		}
		if !rec.State.Over() {
			if b.WaitsFor, b.WaitLeft, err = w.runner.Waits(ctx, w.channel); err != nil {
				return nil, err
			}
			if blocked, err = w.runner.Blocked(ctx, rec); err != nil {
				return nil, err
			}
			b.WaitLeft = b.WaitLeft.Round(time.Second)
		}
		if rec.State.Status == record.Holding {
			b.HoldLeft = max(0, time.Until(rec.Since.Add(rec.Step().Hold))).Round(time.Second)
		}
	}
	if rate := verdict.Drawn(b.Channel, reports); rate.Blue+rate.Green > 0 {
		b.Measured = &sdk.PerColor[int64]{Blue: int64(math.Round(60 * rate.Blue)), Green: int64(math.Round(60 * rate.Green))}
	}
	b.Harm = b.Release.Harm(b.Channel, reports, time.Now())
	if t, ok := b.Release.Trial(b.Channel, reports, time.Now()); ok {
		b.Health = w.monitor.Judge(ctx, t, unreadable, w.store.Load)
	}
	if rec != nil && !record.IsByHand(rec, b.Channel) {
		b.Timeline = timeline.Of(rec, timeline.Input{
			Now: time.Now(), Status: st, Reports: reports, Health: b.Health,
			Wait: b.WaitsFor, WaitLeft: b.WaitLeft, Blocked: blocked, IsUnattended: isUnattended,
		})
		b.Health = b.Timeline.Health
	}
	return b, nil
}
