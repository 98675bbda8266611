package state

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Operation is an action that outlives its HTTP request, because it waits for processes.
type Operation struct {
	Channel       string
	Author        string
	AbortsRelease bool         // the operation aborts the release
	Move          *manual.Move // a step without a plan
	UndoRevision  int64        // the target of an undo
	Status        string
	Text          message.Message // its current step, or why it failed
	EndedAt       time.Time
	StateAtEnd    EndState // the zero value: unknown
	Number        int64    // unique in this panel
	Cancel        context.CancelCauseFunc
}

// EndState is the state of a channel after an operation.
type EndState struct {
	Doc             *sdk.Channel
	ReleaseRevision int64 // 0: no release
}

// minFailureDisplayTime is the minimum time for which the channel's page shows that an operation has failed.
const minFailureDisplayTime = time.Minute

// IsOutdated reports whether the rules or the release have changed since the operation ended. Its
// result then no longer describes the page. A new revision alone is no change: a runner that executes the
// same abort may still request reports.
func (o *Operation) IsOutdated(c *Channel, now time.Time) bool {
	end := o.StateAtEnd
	if o.Status == StatusRunning || end.Doc == nil || o.Status == StatusFailed && now.Sub(o.EndedAt) < minFailureDisplayTime {
		return false
	}
	haveRulesChanged := c.Doc.Revision > end.Doc.Revision && !transition.HaveSameRules(c.Doc, end.Doc)
	return haveRulesChanged || c.Release != nil && c.Release.Revision > end.ReleaseRevision
}

// IsAbort reports whether the operation shifts all traffic away from a colour at once.
func (o *Operation) IsAbort() bool {
	return o.AbortsRelease || o.Move != nil && o.Move.Kind == manual.Abort
}

// StateAtTime returns the operation for a page with rules that were read at t. An operation that ended
// later still counts as running. Otherwise the page would offer moves with an outdated revision.
func (o *Operation) StateAtTime(t time.Time) *Operation {
	if o == nil || !o.EndedAt.After(t) {
		return o
	}
	then := *o
	then.Status = StatusRunning
	return &then
}

// The statuses of an [operation].
const (
	StatusRunning = "running"
	StatusDone    = "done"
	StatusFailed  = "failed"
)

var (
	// ErrBusy is returned while another operation runs in the channel.
	ErrBusy = message.Declare("operation.busy", "another operation is in progress in the channel; wait for it or stop it").NewError()
	// errAborted ends an operation that an abort replaces.
	errAborted = message.Declare("operation.interrupted", "the operation was interrupted by an abort").NewError()
	// errStopped ends a wait that an operator stops.
	errStopped = message.Declare("operation.stopped", "the operation was stopped").NewError()
)

// maxResultDisplayTime is the longest time for which the channel's page shows the end of an operation.
const maxResultDisplayTime = 10 * time.Minute

// Operations contains the last operation of each channel.
type Operations struct {
	mu         sync.Mutex
	byChannel  map[string]Operation
	lastNumber int64 // the last number
}

// NewOperations returns an empty list.
func NewOperations() *Operations {
	return &Operations{byChannel: map[string]Operation{}}
}

// ForChannel returns the operation that the channel's page shows, or nil.
func (o *Operations) ForChannel(channel string) *Operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	op, ok := o.byChannel[channel]
	if ok && op.Status != StatusRunning && time.Since(op.EndedAt) > maxResultDisplayTime {
		delete(o.byChannel, channel)
		ok = false
	}
	if !ok {
		return nil
	}
	return &op
}

// Update updates an operation, unless an abort has replaced it.
func (o *Operations) Update(op Operation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byChannel[op.Channel].Number == op.Number {
		o.byChannel[op.Channel] = op
	}
}

// Add stores the operation as the current one of its channel. It returns false if another
// operation runs there. An abort, however, ends and replaces any operation that is not an abort
// itself.
func (o *Operations) Add(op *Operation) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if now := o.byChannel[op.Channel]; now.Status == StatusRunning {
		if now.IsAbort() || !op.IsAbort() {
			return false
		}
		now.Cancel(errAborted)
	}
	o.lastNumber++
	op.Number = o.lastNumber
	o.byChannel[op.Channel] = *op
	return true
}

// MayStop reports whether an operator may stop the wait. An abort always runs to its end.
func (o *Operation) MayStop() bool { return o.Status == StatusRunning && !o.IsAbort() }

// Stop ends the wait of an operation. The rules that the operation has published stay in force.
func (o *Operations) Stop(channel string, number int64, by string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	now, ok := o.byChannel[channel]
	if !ok || now.Number != number || !now.MayStop() {
		return textAlreadyEnded.NewError(record.ErrIllegal)
	}
	now.Cancel(textStoppedBy.NewError(errStopped, by))
	return nil
}
