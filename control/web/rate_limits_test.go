package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/control/web/internal/alerts"
)

// On a fake clock all requests arrive at the same time, so exactly the burst of the limit is
// accepted.
func TestRequestsAboveTheBurstAreRefused(t *testing.T) {
	with, secrets := newTokens(t)
	for _, tt := range []struct {
		name, path, contentType, secret, body string
		passed, refused                       int // statuses
	}{
		{"sign-ins", "/login", "application/x-www-form-urlencoded", "", "", http.StatusForbidden, http.StatusTooManyRequests},
		// Alertmanager retries at once only after a 5xx.
		{"alerts", alerts.Path, "application/json", secrets[Operator], "{}", http.StatusBadRequest, http.StatusServiceUnavailable},
		{"edits of a channel", "/channels/checkout/edit", "application/x-www-form-urlencoded", secrets[Operator], "service=order", http.StatusBadRequest, http.StatusTooManyRequests},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := newPanelWithoutServer(t, with)
				defer e.panel.Close()
				for i := range 25 {
					want := tt.passed
					if i >= 20 {
						want = tt.refused
					}
					if status := e.postInProcess(tt.path, tt.contentType, tt.secret, tt.body); status != want {
						t.Fatalf("request %d: status %d, want %d", i+1, status, want)
					}
				}
			})
		})
	}
}
