package directory

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitForExpectedSubscriptionsIsLimited(t *testing.T) {
	for slowest, want := range map[time.Duration]time.Duration{0: 0, time.Second: time.Second, time.Hour: maxFirstListWait} {
		synctest.Test(t, func(t *testing.T) {
			var d Directory
			defer time.AfterFunc(slowest/2, d.ExpectSubscription()).Stop()
			defer time.AfterFunc(slowest, d.ExpectSubscription()).Stop()
			began := time.Now()
			if d.awaitSubscriptions(); time.Since(began) != want {
				t.Errorf("got a wait of %v for a subscription of %v, want %v", time.Since(began), slowest, want)
			}
		})
	}
}
