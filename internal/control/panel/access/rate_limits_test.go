package access

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// A client that sends too many requests is refused, and accepted again later. Other clients are
// not affected.
func TestLimiterLimitsEachClientSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(1, 5)
		count := func(client string) (n int) {
			for range 20 {
				if l.allow(client) {
					n++
				}
			}
			return n
		}
		if a, b := count("a"), count("b"); a != 5 || b != 5 {
			t.Errorf("%d and %d were let in, want 5 of each", a, b)
		}
		time.Sleep(3 * time.Second)
		if n := count("a"); n != 3 {
			t.Errorf("%d after 3 s, want 3", n)
		}
		for i := range maxClients {
			l.allow(fmt.Sprint(i))
		}
		if !l.allow("one more") || len(l.clients) > maxClients {
			t.Errorf("%d addresses are known, and another one is locked out", len(l.clients))
		}
	})
}
