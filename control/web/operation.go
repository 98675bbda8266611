package web

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// operation is an action that outlives its HTTP request, because it waits for processes.
type operation struct {
	Channel  string
	By       string
	Abort    bool      // the operation aborts the release
	Move     *handMove // a step without a plan
	Revision int64     // the target of an undo
	Status   string
	Text     string // its current step, or why it failed
	ended    time.Time
	after    revisions // when it had ended; the zero value: unknown
	Number   int64     // unique in this panel
	cancel   context.CancelCauseFunc
}

// revisions contains the revisions of a channel's document and of its release.
type revisions struct{ channel, release int64 }

// readRevisions returns the current revisions, or the zero value if they cannot be read.
func (p *Panel) readRevisions(channel string) revisions {
	ctx, cancel := context.WithTimeout(p.ctx, freshFor)
	defer cancel()
	doc, err := p.store.Document(ctx, channel)
	if err != nil {
		return revisions{}
	}
	switch rec, err := run.NewRunner(p.store).Get(ctx, channel); {
	case err == nil:
		return revisions{doc.Revision, rec.Revision}
	case errors.Is(err, run.ErrNoRelease):
		return revisions{channel: doc.Revision}
	}
	return revisions{}
}

// keepFailure is the minimum time for which the channel's page shows that an operation has failed.
const keepFailure = time.Minute

// isOutdated reports whether the channel or its release has changed since the operation ended. Its
// result then no longer describes the page.
func (o *operation) isOutdated(c *channel, now time.Time) bool {
	if o.Status == opRunning || o.after == (revisions{}) || o.Status == opFailed && now.Sub(o.ended) < keepFailure {
		return false
	}
	return c.doc.Revision > o.after.channel || c.release != nil && c.release.Revision > o.after.release
}

// isAbort reports whether the operation shifts all traffic away from a colour at once.
func (o *operation) isAbort() bool { return o.Abort || o.Move != nil && o.Move.Kind == moveAbort }

// asOf returns the operation for a page with rules that were read at t. An operation that ended
// later still counts as running. Otherwise the page would offer moves with an outdated revision.
func (o *operation) asOf(t time.Time) *operation {
	if o == nil || !o.ended.After(t) {
		return o
	}
	then := *o
	then.Status = opRunning
	return &then
}

// The statuses of an [operation].
const (
	opRunning = "running"
	opDone    = "done"
	opFailed  = "failed"
)

var (
	// errBusy is returned while another operation runs in the channel.
	errBusy = errors.New("an operation is in progress in the channel")
	// errAborted ends an operation that an abort replaces.
	errAborted = errors.New("an abort has ended the operation")
	// errStopped ends a wait that an operator stops.
	errStopped = errors.New("the wait was stopped")
)

// keepOperation is the longest time for which the channel's page shows the end of an operation.
const keepOperation = 10 * time.Minute

// operations contains the last operation of each channel.
type operations struct {
	mu   sync.Mutex
	all  map[string]operation
	last int64 // the last number
}

func newOperations() *operations { return &operations{all: map[string]operation{}} }

// of returns the operation that the channel's page shows, or nil.
func (o *operations) of(channel string) *operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	op, ok := o.all[channel]
	if ok && op.Status != opRunning && time.Since(op.ended) > keepOperation {
		delete(o.all, channel)
		ok = false
	}
	if !ok {
		return nil
	}
	return &op
}

// set updates an operation, unless an abort has replaced it.
func (o *operations) set(op operation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all[op.Channel].Number == op.Number {
		o.all[op.Channel] = op
	}
}

// start stores the operation as the current one of its channel. It returns false if another
// operation runs there. An abort, however, ends and replaces any operation that is not an abort
// itself.
func (o *operations) start(op *operation) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if now := o.all[op.Channel]; now.Status == opRunning {
		if now.isAbort() || !op.isAbort() {
			return false
		}
		now.cancel(errAborted)
	}
	o.last++
	op.Number = o.last
	o.all[op.Channel] = *op
	return true
}

// MayStop reports whether an operator may stop the wait. An abort always runs to its end.
func (o *operation) MayStop() bool { return o.Status == opRunning && !o.isAbort() }

// stop ends the wait of an operation. The rules that the operation has published stay in force.
func (o *operations) stop(channel string, number int64, by string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	now, ok := o.all[channel]
	if !ok || now.Number != number || !now.MayStop() {
		return fmt.Errorf("stop: %w: the operation is over", run.ErrIllegal)
	}
	now.cancel(fmt.Errorf("%w by %s", errStopped, by))
	return nil
}

// progressInterval is the time between two progress events of a waiting operation.
const progressInterval = 2 * time.Second

// begin runs an operation in the background. It returns when the operation has published, waits
// for processes or has ended, and at the latest when ctx ends. The user thus sees at once if the
// operation is refused.
func (p *Panel) begin(ctx context.Context, op *operation, s *store.Store, do func(context.Context, *store.Store) error) error {
	work, cancel := context.WithCancelCause(p.ctx)
	op.Status, op.cancel = opRunning, cancel
	if !p.ops.start(op) {
		cancel(errBusy)
		return errBusy
	}
	first := make(chan error, 1)
	answer := func(err error) {
		select {
		case first <- err:
		default:
		}
	}
	p.work.Go(func() {
		defer cancel(nil)
		now := *op
		err := do(work, s.With(store.WithProgress(progressInterval), store.WithObserver(func(e store.Event) {
			now.Text = e.String()
			p.ops.set(now)
			switch e.(type) {
			case store.Published, store.Waiting:
				answer(nil)
			}
		})))
		now.after = p.readRevisions(op.Channel)
		now.Status, now.ended, now.Text = opDone, time.Now(), ""
		if err != nil {
			now.Status, now.Text = opFailed, view.Line(err)
		}
		p.ops.set(now)
		p.poller.wake()
		answer(err)
	})
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return nil
	}
}

func (o *operation) String() string { return o.Text }
