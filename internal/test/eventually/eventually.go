// Package eventually lets tests wait for a condition. All tests share one limit, which is far above
// the time that a busy machine needs: a test that reaches it has found a fault.
package eventually

import (
	"testing"
	"time"
)

// Limit is the longest time that a test waits for a condition.
const Limit = 2 * time.Minute

// PollInterval is the time between two checks of a condition. Only TestMain may change it.
var PollInterval = 5 * time.Millisecond

// True blocks until the condition holds. It fails the test after Limit and then names the
// condition, such as "the colour is drained".
func True(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(Limit); !condition(); time.Sleep(PollInterval) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v waiting until: %s", Limit, what)
		}
	}
}

// NoError blocks until f returns nil. It fails the test after Limit with the last error.
func NoError(t testing.TB, what string, f func() error) {
	t.Helper()
	for deadline := time.Now().Add(Limit); ; time.Sleep(PollInterval) {
		err := f()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v waiting until: %s: %v", Limit, what, err)
		}
	}
}

// Received returns the next value of the channel. It fails the test if none arrives
// within Limit, or if the channel is closed.
func Received[T any](t testing.TB, what string, c <-chan T) T {
	t.Helper()
	timer := time.NewTimer(Limit)
	defer timer.Stop()
	var v T
	select {
	case got, ok := <-c:
		if !ok {
			t.Fatalf("the channel is closed: %s", what)
		}
		v = got
	case <-timer.C:
		t.Fatalf("timed out after %v waiting until: %s", Limit, what)
	}
	return v
}
