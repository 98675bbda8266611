package panel

import (
	"net/http"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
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
		{"alerts", alerts.Path, "application/json", secrets[auth.Operator], "{}", http.StatusBadRequest, http.StatusServiceUnavailable},
		{"edits of a channel", "/channels/checkout/edit", "application/x-www-form-urlencoded", secrets[auth.Operator], "service=order", http.StatusBadRequest, http.StatusTooManyRequests},
	} {
		t.Run(tt.name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				b := newTestPanel(t, with).browser().withHeader("Content-Type", tt.contentType)
				if tt.secret != "" {
					b = b.withHeader("Authorization", "Bearer "+tt.secret)
				}
				for i := range 25 {
					want := tt.passed
					if i >= 20 {
						want = tt.refused
					}
					if res, _ := b.send(http.MethodPost, tt.path, tt.body); res.StatusCode != want {
						t.Fatalf("request %d: status %d, want %d", i+1, res.StatusCode, want)
					}
				}
			})
		})
	}
}
