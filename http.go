package bluegreen

import (
	"errors"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ListenAndServe runs an HTTP server for clients from outside, and does not trust the colour in their
// headers: it decides each request itself. For a server that other services call, use
// bghttp.ListenAndServe, which trusts that colour and registers the server in Nacos.
//
// It replaces the server's own ListenAndServe, or ListenAndServeTLS if the server has a TLSConfig, and
// ends the program like [App.Serve]. The options are those of [tracing.Tracer.Middleware]. When the
// process stops, running requests end before the connections for their own calls are closed.
//
// If other services reach the server without Nacos, such as through a Kubernetes Service, pass
// [tracing.WithTrust]. For an entry that belongs to a channel, see bghttp.AsEntry.
func (a *App) ListenAndServe(server *http.Server, opts ...tracing.MiddlewareOption) error {
	handler := server.Handler
	if handler == nil {
		handler = http.DefaultServeMux
	}
	a.client.Process().ListDemand.Raise()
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

// Transport returns a transport that sends the decisions of the current request to every host, and
// keeps calls to the Kubernetes Services of a channel on their colour. It finds no instances in Nacos.
// A nil base means [http.DefaultTransport].
//
// To call other services, use bghttp.Transport, which sends decisions only to the services that it knows.
// Use this method for a fixed host of your own, such as an internal load balancer. Do not call third
// parties with it.
func (a *App) Transport(base http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return a.tracer.Transport(base)
}
