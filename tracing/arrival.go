package tracing

import (
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordArrival keeps a request that blocks the drain of this process, so that the blocker can name it, and logs its
// path. It reports whether r is such a request.
func (h *handler) recordArrival(r *http.Request) bool {
	t := h.tracer
	if !t.census.IsOut() || isFromSDK(r) {
		return false
	}
	h.keepArrival(r, h.describe(r.Method, h.pathOf(r), nil))
	if t.process.arrivalLog.admit(r.URL.Path, time.Now()) {
		t.client.Logger().Info("bluegreen: a request has reached this drained colour; if it is a health check, add its path to "+healthcheck.Env,
			"method", requestName(r.Method, ""), "path", fmt.Sprintf("%.200s", r.URL.Path), "sender", r.RemoteAddr, "agent", agentOf(r))
	}
	return true
}

func (h *handler) keepArrival(r *http.Request, name string) {
	h.tracer.census.KeepArrival(healthcheck.Arrival{Request: name, Sender: r.RemoteAddr, Agent: agentOf(r)})
}

func agentOf(r *http.Request) string { return fmt.Sprintf("%.60s", r.UserAgent()) }

// The least time between two lines about arrivals, and between two lines in a row with the same path.
const (
	arrivalLogInterval    = time.Second
	arrivalRepeatInterval = time.Minute
)

// arrivalLog limits the lines about arrivals, because a load balancer may still send all its requests.
type arrivalLog struct {
	mu       sync.Mutex
	path     string
	loggedAt time.Time
}

// admit reports whether the process logs an arrival.
func (l *arrivalLog) admit(path string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if age := now.Sub(l.loggedAt); age < arrivalLogInterval || path == l.path && age < arrivalRepeatInterval {
		return false
	}
	l.path, l.loggedAt = path, now
	return true
}

// censusRecorder returns the recorder of a process, and creates it at the first call.
func censusRecorder(client *sdk.Client) *census.Recorder {
	return client.Process().Census.Get(func() *census.Recorder {
		own, r := client.Identity(), &census.Recorder{}
		r.IsOut = func() bool {
			rules := client.Rules()
			return rules.AnyActive() && rules.StageOf(own.Service, own.Color) == sdk.Out
		}
		r.OnServer = sync.OnceFunc(func() {
			if own.Color != sdk.Neutral {
				client.AddPart(healthcheck.ArrivalSection, sdk.SectionFunc(r.ArrivalSection))
			}
		})
		return r
	})
}
