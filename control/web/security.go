package web

import (
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// policy is the content security policy: a page loads only the panel's own files and runs no
// inline script.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// guarded applies limits and security headers to all requests.
func (p *Panel) guarded(next http.Handler) (http.Handler, error) {
	forms := http.NewCrossOriginProtection()
	for _, origin := range p.cfg.origins {
		if err := forms.AddTrustedOrigin(origin); err != nil {
			return nil, err
		}
	}
	forms.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.audit(r, "refused", slog.String("why", "cross-origin"))
		p.fail(w, r, http.StatusForbidden, "error.origin")
	}))
	inner := forms.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		switch {
		case p.open() && !local(r):
			p.fail(w, r, http.StatusForbidden, "error.local")
		case !p.limits.requests.allow(remote(r)):
			p.tooMany(w, r)
		default:
			if r.Method == http.MethodPost {
				// A read timeout of the whole server would also end streams. Response recorders
				// have none.
				_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(formLimit))
			}
			r.Body = http.MaxBytesReader(w, r.Body, maxBody(r))
			inner.ServeHTTP(w, withUser(r, p.userOf(r)))
		}
	}), nil
}

const (
	maxForm = 64 << 10 // bytes
	// maxPlanForm has room for the largest plan. A browser sends up to six bytes for each of its bytes.
	maxPlanForm = 2 << 20
	formLimit   = 10 * time.Second // for receiving a form
)

// maxBody returns the limit of a request's body, in bytes.
func maxBody(r *http.Request) int64 {
	switch {
	case r.URL.Path == alertsPath:
		return maxAlerts
	case strings.HasSuffix(r.URL.Path, "/begin"):
		return maxPlanForm
	}
	return maxForm
}

// readForm reads the form of a request. If that fails, it writes an error page and returns false:
// a handler would see empty fields.
func (p *Panel) readForm(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost || r.URL.Path == alertsPath {
		return true
	}
	err := r.ParseForm()
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		p.failWith(w, r, http.StatusRequestEntityTooLarge, failure{Text: "error.large", Detail: "the form is larger than the limit of " + value.Size(large.Limit)})
	} else if err != nil {
		p.failWith(w, r, http.StatusBadRequest, failure{Text: "error.form", Detail: view.Line(err)})
	}
	return err == nil
}

// local reports whether a request comes from this machine and is addressed to it. It rejects
// requests through a proxy. It also rejects requests to a foreign host name that resolves to this
// machine.
func local(r *http.Request) bool {
	from, err := netip.ParseAddr(remote(r))
	if err != nil || !from.Unmap().IsLoopback() || r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != "" {
		return false
	}
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if host == "localhost" {
		return true
	}
	to, err := netip.ParseAddr(strings.Trim(host, "[]")) // an IPv6 address without a port has brackets
	return err == nil && to.IsLoopback()
}

// remote returns the address of the client, without its port.
func remote(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

// limits bounds the request rates of each address or user.
type limits struct {
	requests *limiter // all requests
	signIns  *limiter
	actions  *limiter
	alerts   *limiter // by user
}

func newLimits() *limits {
	return &limits{requests: newLimiter(50, 300), signIns: newLimiter(1, 20), actions: newLimiter(1, 20), alerts: newLimiter(1, 20)}
}

const (
	// maxAddresses is the largest number of addresses that a limiter remembers.
	maxAddresses = 10000
	// forgetAfter is the time after which an address has its full allowance again.
	forgetAfter = 5 * time.Minute
)

type limiter struct {
	each  rate.Limit
	burst int

	mu  sync.Mutex
	all map[string]*allowance
}

type allowance struct {
	*rate.Limiter
	last time.Time
}

func newLimiter(each rate.Limit, burst int) *limiter {
	return &limiter{each: each, burst: burst, all: map[string]*allowance{}}
}

func (l *limiter) allow(who string) bool {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.all[who]
	if a == nil {
		if len(l.all) >= maxAddresses {
			maps.DeleteFunc(l.all, func(_ string, a *allowance) bool { return now.Sub(a.last) > forgetAfter })
		}
		if len(l.all) >= maxAddresses {
			clear(l.all) // a client with many addresses must not lock out the others
		}
		a = &allowance{Limiter: rate.NewLimiter(l.each, l.burst)}
		l.all[who] = a
	}
	a.last = now
	return a.AllowN(now, 1)
}

func (p *Panel) tooMany(w http.ResponseWriter, r *http.Request) {
	status := http.StatusTooManyRequests
	if r.URL.Path == alertsPath {
		status = http.StatusServiceUnavailable // Alertmanager does not retry at once after a 4xx
	}
	w.Header().Set("Retry-After", "5")
	p.fail(w, r, status, "error.often")
}

// audit logs an action with its user, also if the action was refused.
func (p *Panel) audit(r *http.Request, what string, attrs ...slog.Attr) {
	u := userOf(r)
	attrs = append([]slog.Attr{
		slog.String("what", what), slog.String("user", u.name), slog.String("role", u.role.String()),
		slog.String("from", remote(r)), slog.String("path", r.URL.Path),
	}, attrs...)
	p.cfg.log.LogAttrs(r.Context(), slog.LevelInfo, "panel", attrs...)
}
