package tracing_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// visit sends a request with a cookie to a gateway. The handler sets a header, unless that is "".
func visit(tracer *tracing.Tracer, cookie, header string) (trail *tracing.Trail, response http.Header) {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Cookie", cookie)
	tracer.Middleware(tracing.WithVisitorCookie(http.Cookie{}))(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		trail = tracing.FromContext(r.Context())
		if name, value, ok := strings.Cut(header, ": "); ok {
			w.Header().Set(name, value)
			fmt.Fprint(w, "page")
		}
	})).ServeHTTP(w, r)
	return trail, w.Result().Header
}

func TestVisitorMovesOnceAndReturnsAtAnAbort(t *testing.T) {
	isBlue := map[int]bool{}
	for _, share := range []int{10, 25, 50, 100, 0} {
		tracer, count := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", share, "web")), 0
		for i := range 1000 {
			trail, _ := visit(tracer, fmt.Sprint("bg_visitor=", i), "")
			was := isBlue[i]
			if isBlue[i] = trail.Decisions()[0].Color == sdk.Blue; isBlue[i] {
				count++
			} else if was && share > 0 {
				t.Fatalf("visitor %d has returned to the old code at %d %%", i, share)
			}
		}
		if count < 8*share || count > 12*share {
			t.Errorf("got %d of 1000 visitors at %d %%", count, share)
		}
	}
}

func TestFirstRequestHasTheColorAndUserOfLaterOnes(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 50, "web"))
	for range 50 {
		first, header := visit(tracer, "", "")
		cookie, attributes, _ := strings.Cut(header.Get("Set-Cookie"), "; ")
		later, header := visit(tracer, cookie, "")
		a, b := first.Decisions()[0], later.Decisions()[0]
		if a.Color != b.Color || a.Reason != sdk.ByShare || b.Reason != sdk.ByVisitor || first.Seed()>>16 != later.Seed()>>16 {
			t.Fatalf("got %s (%s) and then %s (%s)", first.Text(), a.Reason, later.Text(), b.Reason)
		}
		if attributes != "Path=/; HttpOnly; SameSite=Lax" || len(header) > 0 {
			t.Fatalf("got the attributes %q, and then the headers %v", attributes, header)
		}
	}
}

func TestNoSharedCacheGetsTheCookie(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 50, "web"))
	for header, want := range map[string]string{ // Cache-Control next to the cookie; "": no cookie
		"Content-Type: text/html":                "private",
		"Cache-Control: no-cache":                "no-cache, private",
		"Cache-Control: max-age=0":               "max-age=0, private",
		"Cache-Control: no-store":                "no-store",
		"Cache-Control: max-age=60, Private":     "max-age=60, Private",
		"Cache-Control: max-age=60":              "",
		"Cache-Control: public":                  "",
		"Cache-Control: max-age=0, s-maxage=9":   "",
		`Cache-Control: private="X-User"`:        "",
		"CDN-Cache-Control: max-age=60":          "",
		"X-Accel-Expires: 0":                     "private",
		"X-Accel-Expires: @1":                    "private",
		"X-Accel-Expires: 60":                    "",
		"Expires: 0":                             "private",
		"Expires: Thu, 01 Jan 1970 00:00:00 GMT": "private",
		"Surrogate-Control: no-store":            "private",
		"CDN-Cache-Control: max-age=0":           "private",
		"Edge-Control: cache-maxage=1h":          "",
		"Cache-Control: s-maxage=0, max-age=60":  "s-maxage=0, max-age=60, private",
		"Cache-Control: no-cache, max-age=60":    "no-cache, max-age=60, private",
		"Cache-Control: public, max-age=0":       "max-age=0, private",
		"Expires: Thu, 01 Jan 2099 00:00:00 GMT": "",
	} {
		if _, got := visit(tracer, "", header); (got["Set-Cookie"] != nil) != (want != "") || want != "" && got.Get("Cache-Control") != want {
			t.Errorf("%s: got %v, want %q", header, got, want)
		}
	}
}

func TestRequestFromAnotherSiteKeepsTheVisitorID(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("shop", 50, "web"))
	for _, c := range []struct {
		mode                  http.SameSite
		method, header, value string
		wantCookie            bool
	}{
		{0, "POST", "Sec-Fetch-Site", "cross-site", false},
		{0, "POST", "Origin", "https://pay.test", false},
		{0, "POST", "Origin", "null", false},
		{0, "POST", "Origin", "http://shop.test:8080", true},
		{0, "POST", "Sec-Fetch-Site", "same-site", true},
		{0, "POST", "User-Agent", "app", true},
		{0, "GET", "Sec-Fetch-Site", "cross-site", true},
		{http.SameSiteStrictMode, "GET", "Referer", "https://pay.test/done", false},
		{http.SameSiteNoneMode, "POST", "Sec-Fetch-Site", "cross-site", true},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(c.method, "http://shop.test/paid", nil)
		r.Header.Set(c.header, c.value)
		tracer.Middleware(tracing.WithVisitorCookie(http.Cookie{SameSite: c.mode}))(http.NotFoundHandler()).ServeHTTP(w, r)
		if got := w.Header()["Set-Cookie"]; (got != nil) != c.wantCookie {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
