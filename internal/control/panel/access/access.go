package access

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
)

// ContentSecurityPolicy lets a page load only the panel's own files, and run no inline script.
const ContentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Control wraps the handlers of the panel. It is safe for concurrent use.
type Control struct {
	authenticator *auth.Authenticator
	writer        *pages.Writer
	audit         auth.AuditLog
	limits        rateLimiters
}

// New returns an access control that explains its refusals with writer.
func New(users *auth.Authenticator, writer *pages.Writer, audit auth.AuditLog) *Control {
	return &Control{users, writer, audit, newRateLimiters()}
}

// Protect applies limits and security headers to all requests, and adds the user to each. It
// accepts forms from the panel's own origin and from trustedOrigins.
func (c *Control) Protect(next http.Handler, trustedOrigins []string) (http.Handler, error) {
	forms := http.NewCrossOriginProtection()
	for _, origin := range trustedOrigins {
		if err := forms.AddTrustedOrigin(origin); err != nil {
			return nil, err
		}
	}
	forms.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.audit.Record(r, "refused", slog.String("why", "cross-origin"))
		c.writer.ShowError(w, r, http.StatusForbidden, "error.origin")
	}))
	inner := forms.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", ContentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		user, requests := c.authenticator.Authenticate(r), c.limits.requests
		if r.URL.Path == pages.UpdatesPath && user.Role > auth.NoRole {
			requests = c.limits.updates
		}
		switch {
		case c.authenticator.IsLoginDisabled() && !isLocalRequest(r):
			c.writer.ShowError(w, r, http.StatusForbidden, "error.local")
		case !requests.allow(auth.ClientAddress(r)):
			c.writeRateLimitError(w, r)
		default:
			if r.Method == http.MethodPost {
				_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(formReadTimeout)) // response recorders have none
			}
			r.Body = http.MaxBytesReader(w, r.Body, maxBodySize(r))
			inner.ServeHTTP(w, auth.WithUser(r, user))
		}
	}), nil
}

// requestTimeout bounds the time to answer a request, also while Nacos is unavailable.
const requestTimeout = 15 * time.Second

// RequireRole admits users with at least the minimum role in the channel of the path. It redirects users that are
// not signed in to the sign-in page.
func (c *Control) RequireRole(minimum auth.Role, h http.HandlerFunc) http.Handler {
	return c.require(func(r *http.Request) bool { return auth.RoleFromRequest(r) >= minimum }, h)
}

// RequireUser is like [Control.RequireRole] for a route whose channels are in the body. h must check each of them.
func (c *Control) RequireUser(isAdmitted func(auth.User) bool, h http.HandlerFunc) http.Handler {
	return c.require(func(r *http.Request) bool { return isAdmitted(auth.UserFromRequest(r)) }, h)
}

func (c *Control) require(admits func(*http.Request) bool, h http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		u, isAdmitted := auth.UserFromRequest(r), admits(r)
		switch {
		case isAdmitted:
			if !c.parseForm(w, r) {
				return
			}
			ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
			defer cancel()
			h(w, r.WithContext(ctx))
		case u.Role > auth.NoRole, len(u.Grants) > 0:
			c.audit.Record(r, "refused")
			c.writer.ShowError(w, r, http.StatusForbidden, "error.role")
		case r.Method == http.MethodGet && r.Header.Get("Authorization") == "" && r.URL.Path != pages.UpdatesPath && r.URL.Path != "/metrics":
			if r.Header.Get("Sec-Fetch-Site") == "cross-site" {
				// Browsers do not send the session cookie with a link from another site, but they
				// do when they repeat the request.
				c.writer.WriteRefreshRedirect(w, pages.SafeRedirectPath(r.URL.RequestURI()))
				return
			}
			http.Redirect(w, r, "/login?back="+url.QueryEscape(r.URL.RequestURI()), http.StatusSeeOther)
		case r.Method == http.MethodPost && r.Header.Get("Authorization") == "" && strings.Contains(r.Header.Get("Accept"), "text/html"):
			// A browser has sent a form. After the sign-in, the user checks the form and sends it again.
			http.Redirect(w, r, "/login?ended=1&back="+url.QueryEscape(pages.PagePath(r)), http.StatusSeeOther)
		default:
			http.Error(w, "not authenticated: sign in, or send a token in the header Authorization", http.StatusUnauthorized)
		}
	})
}

// isLocalRequest reports whether a request comes from this machine and is addressed to it. So a page of another
// site cannot reach an open panel through a host name that resolves to this machine.
func isLocalRequest(r *http.Request) bool {
	from, err := netip.ParseAddr(auth.ClientAddress(r))
	if err != nil || !from.Unmap().IsLoopback() {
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
