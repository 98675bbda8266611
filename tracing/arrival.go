package tracing

import (
	"fmt"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/healthcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordArrival keeps a request that blocks the drain of this process, so that the blocker can name it.
func (t *Tracer) recordArrival(rules *sdk.Rules, r *http.Request) {
	if t.isOut(rules) && !isFromSDK(r) {
		t.lastArrival.Store(&healthcheck.Arrival{
			Request: fmt.Sprintf("%.16s %.100s", r.Method, r.URL.Path), Sender: withoutPort(r.RemoteAddr), Agent: fmt.Sprintf("%.60s", r.UserAgent()),
		})
	}
}

func (t *Tracer) arrivalSection() any {
	if !t.isOut(t.client.Rules()) {
		t.lastArrival.Store(nil)
	}
	if last := t.lastArrival.Load(); last != nil {
		return last
	}
	return healthcheck.Arrival{} // a section that appears would cause a report
}

func (t *Tracer) isOut(rules *sdk.Rules) bool {
	own := &t.counters.identity
	return rules.AnyActive() && rules.StageOf(own.Service, own.Color) == sdk.Out
}
