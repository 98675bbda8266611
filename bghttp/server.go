package bghttp

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/stopphase"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/directory"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
	Serve(func() error) error
}

// ListenAndServe runs an HTTP server that other services call, with TLS if it has a TLSConfig. It
// registers the server with the defaults of [registry.Record].
//
// It trusts the decisions in requests. For a server that clients from outside reach, use
// App.ListenAndServe instead.
//
// ListenAndServe returns when the process has stopped. A stop first removes the instance from the
// registry, and then waits for the running requests.
func ListenAndServe(app App, server *http.Server, opts ...tracing.MiddlewareOption) error {
	return ListenAndServeAs(app, server, registry.Record{}, opts...)
}

// ListenAndServeAs works like [ListenAndServe], and sets how Nacos lists the server.
func ListenAndServeAs(app App, server *http.Server, record registry.Record, opts ...tracing.MiddlewareOption) error {
	l, err := net.Listen("tcp", cmp.Or(server.Addr, ":http"))
	if err != nil {
		return app.Serve(func() error { return err })
	}
	if server.Handler == nil {
		server.Handler = http.DefaultServeMux
	}
	server.Handler = app.Tracer().Middleware(append([]tracing.MiddlewareOption{tracing.WithTrust()}, opts...)...)(server.Handler)
	client := app.Tracer().Client()
	client.OnShutdown(stopphase.HTTP, "http "+l.Addr().String(), server.Shutdown)
	records, kind := directory.Of(app), directory.HTTP
	if server.TLSConfig != nil {
		kind = directory.HTTPS
	}
	app.OnNacos(func(nacos.Config) error {
		if err := records.Register(kind, l.Addr().String(), record); err != nil {
			return fmt.Errorf("bghttp: failed to register the server of %s: %w", client.Identity().Service, err)
		}
		return nil
	})
	return app.Serve(func() (err error) {
		if server.TLSConfig != nil {
			err = server.ServeTLS(l, "", "")
		} else {
			err = server.Serve(l)
		}
		if errors.Is(err, http.ErrServerClosed) {
			return nil
		}
		return err
	})
}
