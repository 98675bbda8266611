package bghttp

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/stopphase"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ListenAndServe runs an HTTP server that other services call, with TLS if it has a TLSConfig. It
// registers the server under the name of the service, with the address that it listens on. If that is
// all interfaces, it registers the first IPv4 address of the host.
//
// It trusts the decisions in requests. For a server that clients from outside reach, use
// App.ListenAndServe instead.
//
// ListenAndServe returns when the process has stopped. A stop first removes the instance from the
// registry, and then waits for the running requests.
func ListenAndServe(app App, server *http.Server, opts ...tracing.MiddlewareOption) error {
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
	app.OnNacos(func(cfg nacos.Config) error { return register(client, cfg, l.Addr().(*net.TCPAddr)) })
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

func register(client *sdk.Client, cfg nacos.Config, at *net.TCPAddr) error {
	c, err := connect(client, cfg)
	if err != nil {
		return err
	}
	instance := vo.RegisterInstanceParam{ServiceName: client.Identity().Service, Ip: at.IP.String(), Port: uint64(at.Port)}
	if at.IP.IsUnspecified() {
		instance.Ip = naming.HostIP()
	}
	if _, err := registry.Follow(client, c.namingClient, []vo.RegisterInstanceParam{instance}, c.option); err != nil {
		return fmt.Errorf("failed to register the HTTP server: %w", err)
	}
	return nil
}
