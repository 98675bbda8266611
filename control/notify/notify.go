// Package notify is for tools: it reads the webhooks of a release, and verifies their signature.
package notify

import (
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
)

// Message is the JSON body of a webhook. All its fields stay in later versions.
type Message = notify.Message

// Verify checks the signature of a received request with its complete body. It rejects a request if the time of the
// signature differs from now by more than maxAge, so that a recorded request cannot be replayed later.
func Verify(secret string, header http.Header, body []byte, now time.Time, maxAge time.Duration) error {
	return notify.Verify(secret, header, body, now, maxAge)
}
