package workaround

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/global"
)

// A busy provider serves as long as its settings say, and leaves time for its running calls.
func TestLastCallsAreServedWithinTheLimit(t *testing.T) {
	for wait, want := range map[string]time.Duration{"3s": 6 * time.Second, "15s": 18 * time.Second, "1m": 19 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := Shutdown{Settings: global.DefaultShutdownConfig(), RunningHandlers: new(atomic.Int64)}
			s.Settings.ConsumerUpdateWaitTime = wait
			s.RunningHandlers.Add(1)
			ctx, cancel := context.WithTimeout(t.Context(), 23*time.Second)
			defer cancel()
			began := time.Now()
			s.serveLastCalls(ctx)
			if got := time.Since(began); got != want {
				t.Errorf("with a wait of %s: served for %s, want %s", wait, got, want)
			}
		})
	}
}
