package eventually

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// recorder keeps the message of a failed test instead of failing.
type recorder struct {
	testing.TB
	message string
}

func (r *recorder) Helper() {}

func (r *recorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// failureMessage runs f as a test and returns its failure message, or "" if it passes.
func failureMessage(t *testing.T, f func(testing.TB)) (message string) {
	synctest.Test(t, func(*testing.T) {
		r := &recorder{}
		done := make(chan struct{})
		go func() {
			defer close(done)
			f(r)
		}()
		<-done
		message = r.message
	})
	return message
}

func TestWaitFunctions(t *testing.T) {
	errLate := errors.New("no answer")
	closed := make(chan int)
	close(closed)
	for name, tt := range map[string]struct {
		wait func(testing.TB)
		want string
	}{
		"condition holds later": {func(t testing.TB) {
			start := time.Now()
			True(t, "a minute has passed", func() bool { return time.Since(start) > time.Minute })
		}, ""},
		"condition never holds": {func(t testing.TB) { True(t, "never", func() bool { return false }) }, "timed out after 2m0s waiting until: never"},
		"error goes away": {func(t testing.TB) {
			start := time.Now()
			NoError(t, "a minute has passed", func() error {
				if time.Since(start) < time.Minute {
					return errLate
				}
				return nil
			})
		}, ""},
		"error stays": {func(t testing.TB) { NoError(t, "never", func() error { return errLate }) }, "timed out after 2m0s waiting until: never: no answer"},
		"value arrives": {func(t testing.TB) {
			c := make(chan int, 1)
			c <- 7
			if got := Received(t, "seven", c); got != 7 {
				t.Fatalf("got %d, want 7", got)
			}
		}, ""},
		"value never arrives": {func(t testing.TB) { Received(t, "never", make(chan int)) }, "timed out after 2m0s waiting until: never"},
		"channel is closed":   {func(t testing.TB) { Received(t, "never", closed) }, "the channel is closed: never"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := failureMessage(t, tt.wait); got != tt.want {
				t.Errorf("message %q, want %q", got, tt.want)
			}
		})
	}
}
