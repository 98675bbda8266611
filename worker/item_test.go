package worker

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// runningLoop returns the arguments of a loop that runs until the test ends.
func (s *testService) runningLoop() (context.Context, *Worker) {
	workers := make(chan *Worker, 1)
	must(s.t, Add(s.start("b1"), "mail", func(_ context.Context, w *Worker) error {
		workers <- w
		<-s.t.Context().Done()
		return nil
	}))
	w := <-workers
	return w.loopCtx, w
}

type userKey struct{}

// An abort stops the loop at once, and has its deadline after 30 s.
func TestContextOfAnItem(t *testing.T) {
	type derivation = func(context.Context) (context.Context, context.CancelFunc)
	timeout := func(d time.Duration) derivation {
		return func(loop context.Context) (context.Context, context.CancelFunc) { return context.WithTimeout(loop, d) }
	}
	for name, c := range map[string]struct {
		derive derivation
		cause  error
		after  time.Duration
	}{
		"values":        {func(loop context.Context) (context.Context, context.CancelFunc) { return loop, func() {} }, sdk.ErrWithdrawn, 30 * time.Second},
		"session":       {context.WithCancel, sdk.ErrWithdrawn, 30 * time.Second},
		"long timeout":  {timeout(time.Hour), sdk.ErrWithdrawn, 30 * time.Second},
		"short timeout": {timeout(5 * time.Second), context.DeadlineExceeded, 5 * time.Second},
		"of the library": {func(context.Context) (context.Context, context.CancelFunc) {
			return context.WithTimeout(context.Background(), time.Hour)
		}, sdk.ErrWithdrawn, 30 * time.Second},
		"ended session": {func(loop context.Context) (context.Context, context.CancelFunc) {
			ctx, cancel := context.WithCancelCause(loop)
			cancel(errBroken)
			return ctx, func() {}
		}, errBroken, 0},
		"cancelled by the library": {func(context.Context) (context.Context, context.CancelFunc) {
			ctx, cancel := context.WithCancelCause(context.Background())
			time.AfterFunc(time.Second, func() { cancel(errBroken) })
			return ctx, func() {}
		}, errBroken, time.Second},
	} {
		withService(t, func(t *testing.T, s *testService) {
			loop, w := s.runningLoop()
			s.publish(sdk.Full, 1)
			ctx, cancel := c.derive(loop)
			defer cancel()
			began := time.Now()
			err := w.Do(context.WithValue(ctx, userKey{}, 7), func(ctx context.Context) error {
				if d, _ := sdk.Find(tracing.FromContext(ctx).Decisions(), "shop"); d.Color != sdk.Blue || ctx.Value(userKey{}) != 7 {
					t.Errorf("%s: got %s and the value %v, want blue and 7", name, d.Color, ctx.Value(userKey{}))
				}
				s.publish(sdk.Registered, 0, aborted)
				<-ctx.Done()
				return context.Cause(ctx)
			})
			if !errors.Is(err, c.cause) || time.Since(began) != c.after {
				t.Errorf("%s: got %v after %v, want %v after %v", name, err, time.Since(began), c.cause, c.after)
			}
		})
	}
}

func TestItemDoesNotAllocateBetweenReleases(t *testing.T) {
	ctx, w := newTestService(t).runningLoop()
	handled := 0
	if got := testing.AllocsPerRun(1000, func() { _ = w.Do(ctx, func(context.Context) error { handled++; return nil }) }); got != 0 || handled < 1000 {
		t.Errorf("got %v allocations for each of %d items, want 0", got, handled)
	}
}

func BenchmarkItem(b *testing.B) {
	loop, w := newTestService(b).runningLoop()
	library, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	b.Run("bare", func(b *testing.B) {
		for b.Loop() {
			_ = succeed(loop)
		}
	})
	for name, ctx := range map[string]context.Context{"context of the loop": loop, "context of a library": library} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				_ = w.Do(ctx, succeed)
			}
		})
	}
}
