package bluegreen

import (
	"context"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Outcome reports a business result of the request, message or job run in ctx, such as "payment approved". A
// release aborts if the result is ok less often in the new code than in the old. Names must come from a
// fixed set; a process keeps 32. Outcome does nothing outside of releases, and may be called concurrently.
func Outcome(ctx context.Context, name string, ok bool) {
	trail := tracing.FromContext(ctx)
	trail.RecordOutcome(name, ok)
	trail.RecordTrace(ctx)
}

// Route names the route of the HTTP request in ctx, such as "/orders/:id", so that a release compares each
// route by itself. Routers other than [net/http.ServeMux] need it. Never pass the path of the request. Route may
// be called concurrently.
func Route(ctx context.Context, pattern string) {
	trail := tracing.FromContext(ctx)
	trail.SetRoute(pattern)
	trail.RecordTrace(ctx)
}

// Routes returns a handler that reports the routes of a router that sets [net/http.Request.Pattern], such as
// [net/http.ServeMux]. Wrap the router directly if middleware between it and the SDK copies the request:
//
//	otelhttp.NewHandler(bluegreen.Routes(mux), "order")
//
// A name from [Route], or from the Routes of an inner router, takes precedence.
func Routes(router http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() { // also after a panic
			if tracing.FromContext(r.Context()).Route() == "" {
				Route(r.Context(), census.PatternOf(r))
			}
		}()
		router.ServeHTTP(w, r)
	})
}
