package census

import (
	"net/http"
	"sync/atomic"
)

// namedRoutes counts the calls of [NameRoute]. It belongs to the program: between releases, the context of a
// request does not lead to a recorder, because that would cost an allocation.
var namedRoutes atomic.Int64

// NameRoute records that a handler has named the route of its request.
func NameRoute() { namedRoutes.Add(1) }

// PatternOf returns the pattern that a router has left in a request, or "". If [http.ServeMux] redirects a CONNECT, it
// leaves the path of the request there, which must not become a route.
func PatternOf(r *http.Request) string {
	if r.Method == http.MethodConnect && (r.Pattern == r.URL.Path+"/" || r.Pattern == r.URL.EscapedPath()+"/") {
		return ""
	}
	return r.Pattern
}

// routeEvidence says whether the HTTP requests of a process have routes.
type routeEvidence struct {
	namedBefore  atomic.Int64 // namedRoutes when the recorder was enabled
	hasRoute     atomic.Bool
	withoutRoute atomic.Int64 // requests before the first one with a route
}

// CountRoute counts an HTTP request that has ended. pattern is the one that a router has left in the request, or "".
func (r *Recorder) CountRoute(pattern string) {
	switch e := &r.routes; {
	case e.hasRoute.Load():
	case pattern != "" || namedRoutes.Load() != e.namedBefore.Load():
		e.hasRoute.Store(true)
	default:
		e.withoutRoute.Add(1)
	}
}

func (e *routeEvidence) lacksRoutes() bool {
	return !e.hasRoute.Load() && e.withoutRoute.Load() >= minCount
}
