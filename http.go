package bluegreen

import (
	"errors"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/stopphase"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ListenAndServe runs an HTTP server like the server's own method, or like ListenAndServeTLS if the
// server has a TLSConfig. It decides each incoming request like [tracing.Tracer.Middleware]. The
// server stops together with the process: running requests end before the connections for their own
// calls are closed.
//
// ListenAndServe does not trust decisions in incoming requests. For services that only other
// services can reach, pass [tracing.WithTrust]. For an entry that belongs to a channel, see bghttp.AsEntry.
func (a *App) ListenAndServe(server *http.Server, opts ...tracing.MiddlewareOption) error {
	handler := server.Handler
	if handler == nil {
		handler = http.DefaultServeMux
	}
	server.Handler = a.tracer.Middleware(opts...)(handler)
	a.client.OnShutdown(stopphase.Entries, "http "+server.Addr, server.Shutdown)
	return a.Serve(func() error {
		err := server.ListenAndServe
		if server.TLSConfig != nil {
			err = func() error { return server.ListenAndServeTLS("", "") }
		}
		if err := err(); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
}

// Transport returns a transport for HTTP calls to other services. It sends the decisions of the
// current request with each call, and keeps calls to Kubernetes Services on their colour.
// A nil base means [http.DefaultTransport].
func (a *App) Transport(base http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return a.tracer.Transport(base)
}
