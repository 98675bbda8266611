package panel

import (
	"context"
	"io"
	"net/http"
)

// withHealthProbes answers the liveness and readiness probes of an orchestrator, and passes all other
// requests to next. A probe needs no login, may name any host and is not rate limited, so its
// answer contains nothing but the status.
//
// The panel is ready until running ends. It stays ready while Nacos is unavailable, because its
// pages then tell the operators so.
func withHealthProbes(running context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isProbe := r.URL.Path == "/healthz" || r.URL.Path == "/readyz"
		if !isProbe || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		if r.URL.Path == "/readyz" && running.Err() != nil {
			http.Error(w, "shutting down", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, "ok\n") // the client may have disconnected
	})
}
