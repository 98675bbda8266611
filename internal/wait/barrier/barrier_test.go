package barrier

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

type process string

func (p process) String() string { return string(p) }

func TestWait(t *testing.T) {
	failed := errors.New("failed")
	for _, tt := range []struct {
		name              string
		limit, deadline   time.Duration
		check, blocked    error
		after             time.Duration
		blockers, changes int
		cause             error
	}{
		{name: "passes", limit: time.Hour, deadline: time.Hour, after: 3 * time.Second, changes: 2},
		{name: "passes at the limit", limit: 3 * time.Second, deadline: time.Hour, after: 3 * time.Second, changes: 2},
		{name: "exceeds the limit", limit: 2 * time.Second, deadline: time.Hour, after: 2 * time.Second, blockers: 1, changes: 2},
		{name: "checks once", deadline: time.Hour, blockers: 2, changes: 1},
		{name: "context ends", limit: time.Hour, deadline: time.Millisecond, after: time.Millisecond, blockers: 2, changes: 1, cause: context.DeadlineExceeded},
		{name: "context has ended at the limit", blockers: 2, changes: 1, cause: context.DeadlineExceeded},
		{name: "Check fails", limit: time.Hour, deadline: time.Hour, check: failed, blockers: 2},
		{name: "Blocked fails", limit: time.Hour, deadline: time.Hour, blocked: failed, blockers: 2, changes: 1, cause: failed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.deadline)
				defer cancel()
				began, changes := time.Now(), 0
				bySecond := [][]process{{"a", "b"}, {"a", "b"}, {"b"}, nil}
				got, err := Barrier[process]{
					Limit: tt.limit, Interval: FixedInterval[process](time.Second),
					Check: func(context.Context) ([]process, error) { return bySecond[time.Since(began)/time.Second], tt.check },
					Blocked: func(s State[process]) error {
						if s.Changed {
							changes++
						}
						return tt.blocked
					},
				}.Wait(ctx)
				if !errors.Is(err, tt.check) || !errors.Is(got.Cause, tt.cause) || got.After != tt.after || len(got.Blockers) != tt.blockers || changes != tt.changes {
					t.Errorf("got %+v, %v and %d changes, want %+v", got, err, changes, tt)
				}
			})
		})
	}
}

func TestErrorText(t *testing.T) {
	got := ErrorText("waited", context.Canceled, []process{"a", "b", "c"}, 1)
	if want := "waited (context canceled)\n  a\n  and 2 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
