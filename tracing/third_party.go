package tracing

import (
	"cmp"
	"context"
	"net/http"
)

// SendToThirdParty is for package bghttp. It sends a request through base without the decisions that a propagator
// or a proxy would pass on. A [Tracer.Transport] before or inside base still sends them, because the program has
// asked for that. Programs use [WithMesh].
func SendToThirdParty(base http.RoundTripper, r *http.Request) (*http.Response, error) {
	if to := r.Header[targetHeaderKey]; len(to) == 1 && to[0] == cmp.Or(r.Host, r.URL.Host) {
		return base.RoundTrip(r)
	}
	ctx := r.Context()
	if _, isNetwork := base.(*http.Transport); !isNetwork { // base may have a propagator
		ctx = withoutBaggage(ctx)
	}
	res, err := base.RoundTrip(stripHeaders(ctx, r, ""))
	if res != nil {
		res.Request = r
	}
	return res, err
}

// stripDecisions returns the request without the lane header and without any decisions that an inner
// transport or propagator could send.
func stripDecisions(r *http.Request, lane string) *http.Request {
	ctx := withoutBaggage(r.Context())
	if FromContext(ctx) != nil {
		ctx = NewContext(ctx, nil)
	}
	return stripHeaders(ctx, r, lane)
}

// stripHeaders returns the request with ctx, and without the lane header and the decisions in its headers.
func stripHeaders(ctx context.Context, r *http.Request, lane string) *http.Request {
	header := r.Header
	if carriesDecisions(header) || header[lane] != nil {
		header = headersWithoutDecisions(header)
		delete(header, lane)
	} else if ctx == r.Context() {
		return r
	}
	r = r.WithContext(ctx)
	r.Header = header
	return r
}
