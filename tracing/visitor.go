package tracing

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithVisitorCookie keeps each browser on one version. During a release, a response to a request without
// the cookie sets it to a random ID. The hash of the ID then replaces chance; passes, entry rules and the key
// come first. The gate health counts each ID as one user.
//
// cookie is a template. The defaults are the name bg_visitor, Path=/ and SameSite=Lax. The cookie is always
// HttpOnly, and Secure over HTTPS. A response that sets it gets Cache-Control: private. A response whose
// headers invite shared caches does not set it. Nor does the response to a POST from another site, which a
// browser sends without the cookie that it has.
func WithVisitorCookie(cookie http.Cookie) MiddlewareOption { //nolint:gosec // Secure depends on the request
	cookie.Name, cookie.Path = cmp.Or(cookie.Name, "bg_visitor"), cmp.Or(cookie.Path, "/")
	cookie.SameSite, cookie.HttpOnly = cmp.Or(cookie.SameSite, http.SameSiteLaxMode), true
	return middlewareOption(func(c *middlewareConfig) { c.visitorCookie = &cookie })
}

// visitor is the browser that has sent a request. The zero value is none.
type visitor struct {
	id    string
	isNew bool // the request has no cookie
}

func (h *handler) identifyVisitor(rules *sdk.Rules, r *http.Request) visitor {
	if h.config.visitorCookie == nil || !rules.AnyActive() {
		return visitor{}
	}
	if c, err := r.Cookie(h.config.visitorCookie.Name); err == nil && c.Value != "" {
		return visitor{id: c.Value}
	}
	if mayWithholdCookie(r, h.config.visitorCookie.SameSite) {
		return visitor{}
	}
	return visitor{rand.Text(), true}
}

// mayWithholdCookie reports whether a browser would send the request without a cookie that it has.
func mayWithholdCookie(r *http.Request, mode http.SameSite) bool {
	isSafe := r.Method == http.MethodGet || r.Method == http.MethodHead
	if mode == http.SameSiteNoneMode || isSafe && mode != http.SameSiteStrictMode {
		return false
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" { // browsers send it only over HTTPS
		return site == "cross-site"
	}
	from := cmp.Or(r.Header.Get("Origin"), r.Referer())
	page, err := url.Parse(from)
	return from != "" && (err != nil || !strings.EqualFold(page.Hostname(), withoutPort(cmp.Or(r.Header.Get("X-Forwarded-Host"), r.Host))))
}

// cookieWriter returns a writer that adds the cookie of a new visitor to the response.
func (h *handler) cookieWriter(w http.ResponseWriter, r *http.Request, v visitor) *response {
	cookie := *h.config.visitorCookie //nolint:gosec // a browser drops a secure cookie over HTTP
	cookie.Value, cookie.Secure = v.id, cookie.Secure || r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
	return &response{writer: w, beforeHeader: func(int) bool {
		if makePrivate(w.Header(), time.Now()) {
			http.SetCookie(w, &cookie)
		}
		return true
	}}
}
