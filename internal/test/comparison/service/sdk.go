//go:build !plain

package main

import (
	"context"
	"net"
	"net/http"

	"google.golang.org/grpc"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/job"
)

// process has the lines that the manual adds to a service.
type process struct {
	app       *bluegreen.App // nil with -install, and in a caller with -early
	awaitStop func() error
}

func start() (*process, error) {
	if *install {
		return &process{}, nil
	}
	if *early && *refers != "" {
		return &process{awaitStop: startLate}, nil
	}
	app, err := bluegreen.Start(*name)
	return &process{app: app, awaitStop: func() error { return app.Serve(nil) }}, err
}

// startLate starts the SDK when the references exist.
func startLate() error {
	app, err := bluegreen.Start(*name)
	if err != nil {
		return err
	}
	return app.Serve(nil)
}

func (p *process) addJob(name string, f func(context.Context) error) (run func()) {
	return job.NewGate(p.app.Tracer(), name).Func(f)
}

func (p *process) serveGRPC(listener net.Listener) error {
	server := grpc.NewServer(bggrpc.ServerOptions(p.app)...)
	server.RegisterService(&grpcService, nil)
	if *discovers {
		return bggrpc.Serve(p.app, server, listener)
	}
	defer server.GracefulStop()
	return p.app.Serve(func() error { return server.Serve(listener) })
}

func (p *process) dialGRPC(option grpc.DialOption) (*grpc.ClientConn, error) {
	if *discovers {
		return bggrpc.NewClient(p.app, "nacos:///order.grpc", option)
	}
	return bggrpc.NewClient(p.app, *target, option)
}

func (p *process) serveHTTP(server *http.Server) error {
	if *discovers {
		return bghttp.ListenAndServe(p.app, server)
	}
	return p.app.ListenAndServe(server)
}

func (p *process) httpTransport() (transport http.RoundTripper, host string) {
	if *discovers {
		return bghttp.Transport(p.app, nil, "order"), "order"
	}
	return p.app.Transport(nil), *target
}
