package bluegreen

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
)

// envProbeAddress is the environment variable with the listen address for probes, such as :8081.
const envProbeAddress = "BLUE_GREEN_PROBE_ADDR"

// probeHeaderTimeout limits the time in which a client must send its request.
const probeHeaderTimeout = 10 * time.Second

// serveProbes serves /healthz and /readyz until the last phase of the stop, unless the address is
// empty. It does not serve /state, which contains host names.
func (a *App) serveProbes(address string) error {
	if address == "" {
		return nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("bluegreen: %s=%q: %w; set a free address, such as :8081", envProbeAddress, address, err)
	}
	mux, probes := http.NewServeMux(), health.Handler(a.client)
	mux.Handle(health.PathAlive, probes)
	mux.Handle(health.PathReady, probes)
	server, ended := &http.Server{Handler: mux, ReadHeaderTimeout: probeHeaderTimeout}, make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			a.client.Logger().Error("bluegreen: the server for probes has stopped", "address", address, "error", err)
		}
	}()
	a.client.OnShutdown(sdk.StopClients, "probes", func(context.Context) error {
		defer func() { <-ended }()
		return server.Close()
	})
	return nil
}
