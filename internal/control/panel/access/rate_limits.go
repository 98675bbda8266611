package access

import (
	"maps"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
)

// rateLimiters bounds the request rates of each address or user.
type rateLimiters struct {
	requests *limiter // all requests except updates
	updates  *limiter // the polls of open pages, which must not use up the allowance for clicks
	signIns  *limiter
	actions  *limiter
	alerts   *limiter // by user
}

func newRateLimiters() rateLimiters {
	return rateLimiters{requests: newLimiter(50, 300), updates: newLimiter(1000, 2000), signIns: newLimiter(1, 20), actions: newLimiter(1, 20), alerts: newLimiter(1, 20)}
}

// LimitSignIns limits how often each client address may call h.
func (c *Control) LimitSignIns(h http.HandlerFunc) http.HandlerFunc {
	return c.limitRate(c.limits.signIns, auth.ClientAddress, h)
}

// LimitActions limits how often each user may call h and the handlers of the other actions.
func (c *Control) LimitActions(h http.HandlerFunc) http.HandlerFunc {
	return c.limitRate(c.limits.actions, userName, h)
}

// LimitAlerts limits how often each user may call h. Alerts do not count as actions.
func (c *Control) LimitAlerts(h http.HandlerFunc) http.HandlerFunc {
	return c.limitRate(c.limits.alerts, userName, h)
}

func userName(r *http.Request) string { return auth.UserFromRequest(r).Name }

func (c *Control) limitRate(l *limiter, clientOf func(*http.Request) string, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !l.allow(clientOf(r)) {
			c.writeRateLimitError(w, r)
			return
		}
		h(w, r)
	}
}

func (c *Control) writeRateLimitError(w http.ResponseWriter, r *http.Request) {
	status := http.StatusTooManyRequests
	if r.URL.Path == alerts.Path {
		status = http.StatusServiceUnavailable // Alertmanager does not retry at once after a 4xx
	}
	w.Header().Set("Retry-After", "5")
	c.writer.ShowError(w, r, status, "error.often")
}

const (
	// maxClients is the largest number of addresses that a limiter remembers.
	maxClients = 10000
	// clientIdleTime is the time after which an address has its full allowance again.
	clientIdleTime = 5 * time.Minute
)

type limiter struct {
	rate  rate.Limit
	burst int

	mu      sync.Mutex
	clients map[string]*clientLimit
}

type clientLimit struct {
	*rate.Limiter
	lastRequest time.Time
}

func newLimiter(perSecond rate.Limit, burst int) *limiter {
	return &limiter{rate: perSecond, burst: burst, clients: map[string]*clientLimit{}}
}

func (l *limiter) allow(client string) bool {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.clients[client]
	if a == nil {
		if len(l.clients) >= maxClients {
			maps.DeleteFunc(l.clients, func(_ string, a *clientLimit) bool { return now.Sub(a.lastRequest) > clientIdleTime })
		}
		if len(l.clients) >= maxClients {
			clear(l.clients) // a client with many addresses must not lock out the others
		}
		a = &clientLimit{Limiter: rate.NewLimiter(l.rate, l.burst)}
		l.clients[client] = a
	}
	a.lastRequest = now
	return a.AllowN(now, 1)
}
