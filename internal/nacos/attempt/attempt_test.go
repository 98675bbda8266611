package attempt

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestRun(t *testing.T) {
	ctx := t.Context()
	if got, err := Run(ctx, func() (int, error) { return 7, nil }); got != 7 || err != nil {
		t.Errorf("Run = %d, %v", got, err)
	}
	_, err := Run(ctx, func() (int, error) { var m map[int]int; m[1] = 1; return 0, nil }) //nolint:govet,staticcheck // it is to panic
	if err == nil || !strings.Contains(err.Error(), "nil map") {
		t.Errorf("Run of what panics = %v, want what it panicked with", err)
	}
	ended, cancel := context.WithCancelCause(ctx)
	cause := errors.New("over")
	cancel(cause)
	if _, err := Run(ended, func() (int, error) { t.Error("called"); return 0, nil }); !errors.Is(err, cause) {
		t.Errorf("Run = %v, want %v", err, cause)
	}
}

// A write for which the caller no longer waits still comes before the next one.
func TestSerializerKeepsOrderAfterCallerTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turn, written := NewSerializer(), ""
		write := func(text string) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return turn.Run(ctx, func() error {
				time.Sleep(1700 * time.Millisecond)
				written += text
				return nil
			})
		}
		for _, text := range []string{"a", "b", "c"} { // b starts in time, c does not
			if err := write(text); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("write %s = %v, want %v", text, err, context.DeadlineExceeded)
			}
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if written != "ab" {
			t.Errorf("written %q, want ab", written)
		}
	})
}

func TestLazy(t *testing.T) {
	opens, closes, fail, over := 0, 0, true, errors.New("closed")
	l := &Lazy[int]{
		Open: func() (int, error) {
			opens++
			if fail {
				return 0, errors.New("not yet")
			}
			return opens, nil
		},
		Close:     func(int) { closes++ },
		ClosedErr: over,
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, ok := l.GetIfReady(); ok {
		t.Error("ready before it was opened")
	}
	if _, err := l.Get(ctx); err == nil {
		t.Error("Get = nil though Open failed")
	}
	fail = false
	for range 2 {
		if got, err := l.Get(ctx); got != 2 || err != nil {
			t.Errorf("Get = %d, %v, want the client of the second try", got, err)
		}
	}
	if got, ok := l.GetIfReady(); got != 2 || !ok {
		t.Errorf("Ready = %d, %v, want the client", got, ok)
	}
	for range 2 {
		if err := l.Shutdown(ctx); err != nil || closes != 1 {
			t.Errorf("Shut = %v, %d closes, want 1", err, closes)
		}
	}
	if _, err := l.Get(ctx); !errors.Is(err, over) {
		t.Errorf("Get after Shut = %v, want %v", err, over)
	}
}
