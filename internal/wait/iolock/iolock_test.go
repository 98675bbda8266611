package iolock

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaiterGivesUpOrFollowsTheHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Lock
		l.Lock()
		began := time.Now()
		time.AfterFunc(time.Minute, l.Unlock)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := l.LockContext(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the deadline", err)
		}
		if l.Lock(); time.Since(began) != time.Minute {
			t.Errorf("got the lock after %v, want 1m", time.Since(began))
		}
	})
}
