package actions

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// BackgroundRunner runs the actions that outlive their HTTP request, because they wait for processes.
type BackgroundRunner struct {
	Store      *store.Store
	Operations *state.Operations
	Poller     *state.Poller
	Context    context.Context // ends all operations
	Goroutines *sync.WaitGroup
}

// progressInterval is the time between two progress events of a waiting operation.
const progressInterval = 2 * time.Second

// startOperation runs an operation in the background. It returns when the operation has published, waits
// for processes or has ended, and at the latest when ctx ends. The user thus sees at once if the
// operation is refused.
func (b *BackgroundRunner) startOperation(ctx context.Context, op *state.Operation, s *store.Store, do func(context.Context, *store.Store) error) error {
	work, cancel := context.WithCancelCause(b.Context)
	op.Status, op.Cancel = state.StatusRunning, cancel
	if !b.Operations.Add(op) {
		cancel(state.ErrBusy)
		return state.ErrBusy
	}
	first := make(chan error, 1)
	answer := func(err error) {
		select {
		case first <- err:
		default:
		}
	}
	b.Goroutines.Go(func() {
		defer cancel(nil)
		now := *op
		err := do(work, s.With(store.WithProgress(progressInterval), store.WithObserver(func(e store.Event) {
			now.Text = describeProgress(e, now.Text)
			b.Operations.Update(now)
			switch e.(type) {
			case store.Published, store.Waiting:
				answer(nil)
			}
		})))
		now.StateAtEnd = b.readEndState(op.Channel)
		now.Status, now.EndedAt, now.Text = state.StatusDone, time.Now(), message.Message{}
		if err != nil {
			now.Status, now.Text = state.StatusFailed, message.OfError(err)
		}
		b.Operations.Update(now)
		b.Poller.Wake()
		answer(err)
	})
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return nil
	}
}

// readEndState returns the current state of the channel, or the zero value if it cannot be read.
func (b *BackgroundRunner) readEndState(channel string) state.EndState {
	ctx, cancel := context.WithTimeout(b.Context, state.RefreshTimeout)
	defer cancel()
	doc, err := b.Store.Document(ctx, channel)
	if err != nil {
		return state.EndState{}
	}
	switch rec, err := release.NewRunner(b.Store).Get(ctx, channel); {
	case err == nil:
		return state.EndState{Doc: doc.Channel, ReleaseRevision: rec.Revision}
	case errors.Is(err, record.ErrNoRelease):
		return state.EndState{Doc: doc.Channel}
	}
	return state.EndState{}
}
