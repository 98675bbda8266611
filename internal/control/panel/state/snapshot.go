package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Snapshot is the result of one round of the poller. It is immutable.
type Snapshot struct {
	EndedAt          time.Time
	StartedAt        time.Time
	Problem          error     // why the round failed; Channels and InvalidDocuments are then those of ReadAt
	ReadAt           time.Time // start of the last round that read Nacos; zero: none has
	Channels         []*Channel
	InvalidDocuments []error // documents that cannot be read
	Messages         Result[[]Subscription]
	Jobs             Result[[]status.Job]
	Traffic          Result[Traffic]
}

// Channel is the state of a channel in a snapshot.
type Channel struct {
	Doc               *sdk.Channel
	Release           *record.Record // nil: the channel never had one
	Board             *status.Board  // nil: the channel is idle and no page shows it
	MayReconnect      bool           // Nacos has just returned, so a process or a runner without a report may be alive
	LastDeployedColor sdk.Color      // see [manual.LastDeployedColor]; set only in a release without a plan
	Shares            []ShareSample
	Loads             []LoadSample
	Calls             Calls
	LoadSource        LoadSource                // of the last load sample
	Backlogs          Backlogs                  // of all services
	GateAnswers       map[string]verdict.Answer // by gate
	// HasNoRunner is set while no process runs the release.
	HasNoRunner bool
	Problem     message.Message // why the release has no runner, or why the channel was not read since ReadAt
	ReadAt      time.Time
}

// Timeline returns the account of the channel's release, or nil. Without a board, only a release in progress has one.
func (c *Channel) Timeline() *timeline.Timeline {
	switch {
	case c.Board != nil && c.Board.Timeline != nil:
		return c.Board.Timeline
	case c.Release == nil || c.Release.State.Over():
		return nil
	}
	return timeline.Of(c.Release, timeline.Input{Now: time.Now(), Status: &store.Status{Channel: c.Doc}})
}

// Channel returns the channel with the name, or nil.
func (s *Snapshot) Channel(name string) *Channel {
	i, ok := slices.BinarySearchFunc(s.Channels, name, func(c *Channel, name string) int { return cmp.Compare(c.Doc.Name, name) })
	if !ok {
		return nil
	}
	return s.Channels[i]
}

// itemCount returns the number of channels and processes that the round has evaluated.
func (s *Snapshot) itemCount() int {
	n := len(s.Channels)
	for _, c := range s.Channels {
		if c.Board != nil {
			n += len(c.Board.Processes) + c.Board.Others
		}
	}
	return n
}

// StartedAfterTime returns a condition that accepts only snapshots of rounds that began after t.
func StartedAfterTime(t time.Time) func(*Snapshot) bool {
	return func(s *Snapshot) bool { return s.StartedAt.After(t) }
}

// EvaluateGates evaluates those gates of the current step that need only the reports. It uses the same
// function as the runner.
func EvaluateGates(rec *record.Record, ch *sdk.Channel, reports []sdk.Report) map[string]verdict.Answer {
	if rec == nil || rec.State.Over() || !ch.IsActive() {
		return nil
	}
	all := map[string]verdict.Answer{}
	for _, name := range rec.Gates() {
		if split, ok := rec.Gate(name).Condition().(*plan.Split); ok {
			all[name] = verdict.Split(split, ch, reports)
		}
	}
	return all
}
