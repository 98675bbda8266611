package store

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// interrupter ends an operation during one of its reads, as an abort does with the step of a runner.
type interrupter struct {
	*Memory
	readsLeft atomic.Int64
	cancel    context.CancelFunc
}

func (b *interrupter) read(ctx context.Context) error {
	if b.readsLeft.Add(-1) == 0 {
		b.cancel()
	}
	return ctx.Err()
}

func (b *interrupter) Load(ctx context.Context, dataID string) (string, error) {
	if err := b.read(ctx); err != nil {
		return "", err
	}
	return b.Memory.Load(ctx, dataID)
}

func TestInterruptedDrainDoesNotWarn(t *testing.T) {
	for read, isInterrupted := int64(1), true; isInterrupted; read++ {
		isInterrupted = false
		t.Run(fmt.Sprint("read ", read), func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				ctx, cancel := context.WithCancel(w.ctx)
				defer cancel()
				b := &interrupter{Memory: w.memory, cancel: cancel}
				b.readsLeft.Store(read)
				s := w.store.With(
					WithPlainConsumers(func(ctx context.Context) (map[string][]string, error) { return nil, b.read(ctx) }),
					WithObserver(func(e Event) {
						if _, isWarning := e.(Warned); isWarning {
							t.Errorf("got %q, want no warning", e)
						}
					}))
				s.backend = b
				_, err := s.Close(ctx, "checkout", sdk.Blue)
				if isInterrupted = ctx.Err() != nil; err != nil && !errors.Is(err, context.Canceled) {
					t.Errorf("got %v, want the interruption or no error", err)
				}
			})
		})
	}
}
