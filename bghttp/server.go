package bghttp

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
	Serve(func() error) error
}

// ListenAndServe runs an HTTP server for other services, and trusts the colour in their headers: any
// caller can choose the colour of its request. For clients from outside, use App.ListenAndServe of
// package bluegreen, which does not trust that colour. If such an entry belongs to a channel, call this
// function with [AsEntry].
//
// It registers the server in Nacos with the defaults of [registry.Record]. The server uses TLS if it has
// a TLSConfig.
//
// ListenAndServe returns when the process has stopped. A stop first removes the instance from the
// registry, and then waits for the running requests.
func ListenAndServe(app App, server *http.Server, opts ...tracing.MiddlewareOption) error {
	return ListenAndServeAs(app, server, registry.Record{}, opts...)
}

// ListenAndServeAs works like [ListenAndServe], and sets how Nacos lists the server.
func ListenAndServeAs(app App, server *http.Server, record registry.Record, opts ...tracing.MiddlewareOption) error {
	l, err := network.Listen(cmp.Or(server.Addr, ":http"))
	if err != nil {
		return app.Serve(func() error { return err })
	}
	if server.Handler == nil {
		server.Handler = http.DefaultServeMux
	}
	client, phase := app.Tracer().Client(), sdk.Phase(stopphase.HTTP)
	peers, err := newPeers(client, server, l, opts)
	if err != nil {
		_ = l.Close() // as server.Serve does
		return app.Serve(func() error { return err })
	}
	if peers != nil {
		opts, record = append(slices.Clip(opts), tracing.WithPeers(&peers.Config)), peers.withSecret(record)
	}
	if peers != nil && peers.IsEntry {
		phase = stopphase.Entries
	} else {
		opts = append([]tracing.MiddlewareOption{tracing.WithTrust()}, opts...)
	}
	server.Handler = app.Tracer().Middleware(opts...)(server.Handler)
	client.OnShutdown(phase, "http "+l.Addr().String(), server.Shutdown)
	if !client.Process().Mode.IsLocal {
		register(app, server, l.Addr().String(), record, peers)
	}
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

// register lists a server in Nacos as soon as the address of Nacos is known. peers may be nil.
func register(app App, server *http.Server, address string, record registry.Record, peers *peers) {
	records, kind := directory.Of(app), directory.HTTP
	if server.TLSConfig != nil {
		kind = directory.HTTPS
	}
	app.OnNacos(func(nacos.Config) error {
		if err := records.Register(kind, address, record); err != nil {
			return fmt.Errorf("bghttp: failed to register the server of %s: %w", app.Tracer().Client().Identity().Service, err)
		}
		return peers.watch(records, directory.Location{Namespace: record.Namespace, Group: record.Group, Name: records.Names(kind, record)[0]})
	})
}
