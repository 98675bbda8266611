package tracing

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithVisitorCookie keeps each browser on one version. During a release, a response to a request without
// the cookie sets it to a random ID. The hash of the ID then replaces chance; passes, entry rules and the key
// come first. The gate health counts each ID as one user.
//
// cookie is a template. The defaults are the name bg_visitor, Path=/ and SameSite=Lax. The cookie is always
// HttpOnly, and Secure over HTTPS. A response that sets it gets Cache-Control: private. A response whose
// headers invite shared caches does not set it.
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
	return visitor{rand.Text(), true}
}

// cookieWriter returns a writer that adds the cookie of a new visitor to the response.
func (h *handler) cookieWriter(w http.ResponseWriter, r *http.Request, v visitor) *interceptor {
	cookie := *h.config.visitorCookie //nolint:gosec // a browser drops a secure cookie over HTTP
	cookie.Value, cookie.Secure = v.id, cookie.Secure || r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
	return &interceptor{ResponseWriter: w, beforeHeader: func(int) bool {
		if makePrivate(w.Header()) {
			http.SetCookie(w, &cookie)
		}
		return true
	}}
}

// makePrivate keeps a response out of shared caches. It returns false and changes nothing if the handler
// has meant the response for them.
func makePrivate(header http.Header) bool {
	for name := range header { // these override Cache-Control
		if strings.HasSuffix(name, "-Cache-Control") || name == "Surrogate-Control" || name == "Edge-Control" || name == "X-Accel-Expires" {
			return false
		}
	}
	directives := strings.Join(header.Values("Cache-Control"), ", ")
	isPrivate, isFresh := false, header["Expires"] != nil
	for directive := range strings.SplitSeq(strings.ToLower(directives), ",") {
		switch name, value, _ := strings.Cut(strings.TrimSpace(directive), "="); name {
		case "public", "s-maxage":
			return false
		case "private", "no-store":
			if isPrivate = true; value != "" { // only some headers are private
				return false
			}
		case "max-age":
			isFresh = value != "0"
		case "no-cache":
			isFresh = isFresh && value != ""
		}
	}
	if !isPrivate && !isFresh {
		header.Set("Cache-Control", strings.TrimPrefix(directives+", private", ", "))
	}
	return isPrivate || !isFresh
}
