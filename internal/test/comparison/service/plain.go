//go:build plain

package main

import (
	"context"
	"net"
	"net/http"
	"os/signal"
	"sync"
	"syscall"

	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"google.golang.org/grpc"
)

// process does with the libraries alone what the SDK does in the other builds.
type process struct {
	runs sync.RWMutex // each run holds it for reading, and the stop takes it for good
}

func start() (*process, error) { return &process{}, nil }

// awaitStop also emits that the process is ready, because it has no probe.
func (p *process) awaitStop() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	emit("ready")
	<-ctx.Done()
	p.runs.Lock()
	return nil
}

func (p *process) addJob(_ string, f func(context.Context) error) (run func()) {
	return func() {
		p.runs.RLock()
		defer p.runs.RUnlock()
		_ = f(context.Background())
	}
}

func (*process) prepareDubbo() error { return nil }

// awaitDubboStop leaves the signal to dubbo-go.
func (*process) awaitDubboStop() error {
	emit("ready")
	<-graceful_shutdown.Done()
	return nil
}

func (p *process) serveGRPC(listener net.Listener) error {
	server := grpc.NewServer()
	server.RegisterService(&grpcService, nil)
	go server.Serve(listener)
	defer server.GracefulStop()
	return p.awaitStop()
}

func (*process) dialGRPC(option grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient(*target, option)
}

func (p *process) serveHTTP(server *http.Server) error {
	listener, err := net.Listen("tcp", server.Addr)
	if err != nil {
		return err
	}
	go server.Serve(listener)
	defer server.Shutdown(context.Background())
	return p.awaitStop()
}

func (*process) httpTransport() (transport http.RoundTripper, host string) {
	return http.DefaultTransport, *target
}
