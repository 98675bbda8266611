package status

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Board is the current state of a channel and its release. Every display shows this value, and judges nothing itself.
type Board struct {
	*store.Status
	// Release is the last release of the channel. It is nil if there never was one.
	Release *record.Record `json:"release,omitempty"`
	// Unattended explains that no process runs the release, and how to continue. It is zero if a
	// process may be running it.
	Unattended message.Message `json:"unattended,omitzero"`
	// HasNoRunner means that the release is not over, and has no recent heartbeat. Unlike Unattended, it is also set
	// in the first seconds of a release.
	HasNoRunner bool `json:"-"`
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
	// JudgedBy is the source of Health, and JudgedAt its time. The verdict of a runner is as old as its last heartbeat.
	JudgedBy timeline.Source `json:"judgedBy,omitempty"`
	JudgedAt time.Time       `json:"judgedAt,omitzero"`
	// Harm and Users are those of Timeline.
	Harm  string         `json:"harm,omitempty"`
	Users timeline.Users `json:"users,omitzero"`
	// Contention is nil unless the display has added the result of [ReadContention].
	Contention *Contention `json:"contention,omitempty"`
	// Timeline is the account of Release. It is nil without one, and during a release by hand.
	Timeline *timeline.Timeline `json:"-"`
}

// Verdict returns how the release stands, for a display with room for one statement. That is how users suffer, if no finding
// explains it; or else Health; or else the last verdict of the release. It may be zero.
func (b *Board) Verdict() message.Message {
	hasFinding := b.Health != nil && len(b.Health.Findings) > 0
	switch {
	case b.Users.Suffer() && !hasFinding && b.Release.State.Status != record.Aborted && !b.Release.State.Over():
		return b.Users.Text
	case b.Health != nil:
		return b.JudgedBy.Describe(b.Health)
	case b.Release != nil && (!b.Release.State.Over() || !b.Channel.IsActive()):
		return b.Release.LastVerdict()
	}
	return message.Message{}
}

// Legal returns the result of [record.Possible].
func (b *Board) Legal() []record.Input { return record.Possible(b.Release, b.Status) }

// Watcher reads the state of one channel repeatedly. It must be used by one goroutine only.
type Watcher struct {
	store   *store.Store
	runner  *release.Runner
	channel string
	monitor *verdict.Monitor // a pointer, because the public alias of Watcher must stay comparable
}

// NewWatcher returns a watcher for a channel.
func NewWatcher(s *store.Store, channel string) *Watcher {
	return &Watcher{store: s, runner: release.NewRunner(s), channel: channel, monitor: new(verdict.Monitor)}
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
	runners, err := w.readRelease(ctx, b)
	if err != nil {
		return nil, err
	}
	if rate := verdict.Drawn(b.Channel, reports); rate.Blue+rate.Green > 0 {
		b.Measured = &sdk.PerColor[int64]{Blue: int64(math.Round(60 * rate.Blue)), Green: int64(math.Round(60 * rate.Green))}
	}
	if t, ok := b.Release.Trial(b.Channel, reports, time.Now()); ok {
		t.Neighbors = w.store.NeighborReports(ctx, b.Channel)
		// The monitor also watches while a runner judges. Otherwise it would not know which processes have crashed with that runner.
		b.setVerdict(runners.Measurement, w.monitor.Judge(ctx, t, unreadable, w.store.Load))
	}
	if b.Release != nil && !record.IsByHand(b.Release, b.Channel) {
		_, isUnattended := errors.AsType[*release.UnattendedError](runners.Problem)
		b.Timeline = timeline.Of(b.Release, timeline.Input{
			Now: time.Now(), Status: st, Reports: reports, Health: b.Health, JudgedBy: b.JudgedBy, Tally: runners.Measurement.Tally,
			Wait: b.WaitsFor, WaitLeft: b.WaitLeft, Blocked: runners.Blocked, IsUnattended: isUnattended,
		})
		b.Health, b.Harm, b.Users = b.Timeline.Health, b.Timeline.Harm.String(), b.Timeline.Users
	}
	return b, nil
}

// readRelease adds the last release, if there is one, and returns what its runners have stored.
func (w *Watcher) readRelease(ctx context.Context, b *Board) (runners release.Attendance, err error) {
	rec, err := w.runner.Get(ctx, w.channel)
	if errors.Is(err, record.ErrNoRelease) {
		return runners, nil
	} else if err != nil {
		return runners, err
	}
	if runners, err = w.runner.ReadAttendance(ctx, rec); err != nil {
		return runners, err
	}
	w.runner.ReadConfigEdits(ctx, rec)
	rec.RecordResultsAtStop(runners.Measurement.Health, runners.Measurement.Revision)
	b.Release, b.HasNoRunner = rec, runners.HasNoRunner
	b.WaitsFor, b.WaitLeft = runners.Wait, runners.WaitLeft.Round(time.Second)
	if runners.Problem != nil {
		b.Unattended = message.OfError(runners.Problem).Abridge(Line(runners.Problem))
	}
	if rec.State.Status == record.Holding {
		b.HoldLeft = max(0, time.Until(rec.Since.Add(rec.Step().Hold))).Round(time.Second)
	}
	return runners, nil
}

// setVerdict sets the verdict of the runner if it is fresh, and otherwise the one on the reports, which may be nil.
func (b *Board) setVerdict(stored lease.Measurement, ofReports *verdict.Health) {
	switch h := stored.FreshVerdict(b.Release, time.Now()); {
	case h != nil:
		if stored.LacksOperations && ofReports != nil {
			h.Operations = ofReports.Operations
		}
		b.Health, b.JudgedBy, b.JudgedAt = h, timeline.ByRunner, stored.JudgedAt
	case ofReports != nil:
		b.Health, b.JudgedBy, b.JudgedAt = ofReports, timeline.ByReports, time.Now().UTC()
	}
}
