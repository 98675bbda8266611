package web

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// A client that sends too many requests is refused, and accepted again later. Other clients are
// not affected.
func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(1, 5)
		count := func(who string) (n int) {
			for range 20 {
				if l.allow(who) {
					n++
				}
			}
			return n
		}
		if a, b := count("a"), count("b"); a != 5 || b != 5 {
			t.Errorf("%d and %d were let in, want 5 of each", a, b)
		}
		<-time.After(3 * time.Second)
		if n := count("a"); n != 3 {
			t.Errorf("%d after 3 s, want 3", n)
		}
		for i := range maxAddresses {
			l.allow(fmt.Sprint(i))
		}
		if !l.allow("one more") || len(l.all) > maxAddresses {
			t.Errorf("%d addresses are known, and another one is locked out", len(l.all))
		}
	})
}

// On a fake clock all requests arrive at the same time, so exactly the burst of the limit is
// accepted.
func TestTooManyRequestsAtOnce(t *testing.T) {
	with, secrets := tokens(t)
	for _, tt := range []struct {
		name, path, contentType, secret, body string
		passed, refused                       int // statuses
	}{
		{"sign-ins", "/login", "application/x-www-form-urlencoded", "", "", http.StatusForbidden, http.StatusTooManyRequests},
		// Alertmanager retries at once only after a 5xx.
		{"alerts", alertsPath, "application/json", secrets[Operator], "{}", http.StatusBadRequest, http.StatusServiceUnavailable},
		{"edits of a channel", "/channels/checkout/edit", "application/x-www-form-urlencoded", secrets[Operator], "service=order", http.StatusBadRequest, http.StatusTooManyRequests},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := newUnservedPanel(t, with)
				defer e.panel.Close()
				for i := range 25 {
					want := tt.passed
					if i >= 20 {
						want = tt.refused
					}
					if status := e.ask(tt.path, tt.contentType, tt.secret, tt.body); status != want {
						t.Fatalf("request %d: status %d, want %d", i+1, status, want)
					}
				}
			})
		})
	}
}
