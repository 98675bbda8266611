package notify

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testEvent is the event of the message that [Try] sends.
const testEvent plan.Event = "test"

// Trial is the result of a test message to one receiver. It contains no secrets.
type Trial struct {
	Host   string      `json:"host,omitempty"`
	Format plan.Format `json:"format,omitempty"` // from the plan, or detected
	Answer string      `json:"answer,omitempty"` // the status and the beginning of the body
	Error  string      `json:"error,omitempty"`  // empty: the receiver has accepted the message
}

// Try sends a message with the event "test" to each receiver of a plan, once, whichever events the
// receiver wants. It returns one result for each receiver. by is the author of the message. lookup
// and opts are those of [Open].
func Try(ctx context.Context, p *plan.Plan, by string, lookup func(name string) (string, bool), opts ...Option) []Trial {
	s, _ := Open(nil, lookup, opts...) // only receivers cause errors
	defer s.Close(ctx)
	now := time.Now().UTC()
	m := Message{
		APIVersion: sdk.APIVersion, ID: fmt.Sprintf("%s/%s/%s/%d", p.Channel, p.Release, testEvent, now.UnixNano()), Event: testEvent,
		Channel: p.Channel, Release: p.Release, At: now, By: by, Note: p.Note,
		Text: fmt.Sprintf("%s: release %s: test message (by %s)", p.Channel, p.Release, by),
	}
	trials := make([]Trial, len(p.Notify))
	for i, n := range p.Notify {
		h, err := newReceiver(n, lookup)
		if err == nil {
			trials[i].Host, trials[i].Format = h.url.Host, h.Format
			trials[i].Answer, err = h.post(ctx, s.client, m)
		}
		if err != nil {
			trials[i].Error = err.Error()
		}
	}
	return trials
}
