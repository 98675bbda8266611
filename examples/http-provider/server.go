package main

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// server represents one process of the service.
type server struct {
	color        sdk.Color
	app          *bluegreen.App
	namingClient clientCloser
	requests     atomic.Int64
}

// startServer starts to listen and then registers.
func startServer(at environment, color sdk.Color) (s *server, err error) {
	s = &server{color: color}
	if s.app, err = at.startApp(sdk.Identity{Service: service, Color: color}); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.close(&err)
		}
	}()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	srv := &http.Server{Handler: s.app.Tracer().Middleware(tracing.WithTrust())(s), ReadHeaderTimeout: 5 * time.Second}
	go func() { _ = srv.Serve(l) }() // until Shutdown
	s.app.Client().OnShutdown(sdk.StopRPC, "http", srv.Shutdown)

	// Replaces naming.RegisterInstance(instance):
	naming, err := at.newNamingClient()
	if err != nil {
		return nil, err
	}
	s.namingClient = naming
	instance := vo.RegisterInstanceParam{ServiceName: service, Ip: "127.0.0.1", Port: uint64(l.Addr().(*net.TCPAddr).Port)}
	_, err = registry.Follow(s.app.Client(), naming, []vo.RegisterInstanceParam{instance}, registry.WithServers([]constant.ServerConfig{at.serverConfig}, at.clientConfig()))
	return s, err
}

// ServeHTTP is the business logic of the service.
func (s *server) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	s.requests.Add(1)
	_, _ = fmt.Fprintln(w, s.color)
}

// requestCount returns the number of received requests.
func (s *server) requestCount() int64 { return s.requests.Load() }

// close deregisters the instance, finishes in-flight requests, and ends.
func (s *server) close(err *error) {
	*err = errors.Join(*err, s.app.Stop())
	if s.namingClient != nil {
		s.namingClient.CloseClient()
	}
}
