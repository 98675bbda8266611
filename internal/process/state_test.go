package process

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestSlotCreatesItsPartOnce(t *testing.T) {
	var s State
	var created atomic.Int64
	create := func() *int64 {
		return new(created.Add(1) + *s.Meters.Get(func() *int64 { return new(int64(10)) }))
	}
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			if got := *s.Tracing.Get(create); got != 11 {
				t.Errorf("got the part %d, want 11", got)
			}
		})
	}
	callers.Wait()
	if n := testing.AllocsPerRun(10, func() { s.Tracing.Get(create) }); n != 0 {
		t.Errorf("got %v allocations for a part that exists, want 0", n)
	}
}

func TestOnlyTheFirstFailureCounts(t *testing.T) {
	var log strings.Builder
	s, first := NewState(slog.New(slog.NewTextHandler(&log, nil))), errors.New("first")
	s.Fail(first)
	s.Fail(errors.New("second"))
	if got, lines := context.Cause(s.Failure()), strings.Count(log.String(), "\n"); !errors.Is(got, first) || lines != 1 {
		t.Errorf("got the cause %v and %d lines in the log, want %v and 1", got, lines, first)
	}
}
