package bggrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"google.golang.org/grpc"

	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Option configures [Serve] and [Register].
type Option interface{ apply(*registry.Record) }

type optionFunc func(*registry.Record)

func (f optionFunc) apply(r *registry.Record) { f(r) }

// As sets how Nacos lists the server. It replaces the options before it.
func As(record registry.Record) Option {
	return optionFunc(func(r *registry.Record) { *r = record })
}

// Serve registers a server like [Register] and serves on the listener. It returns when the process
// has stopped, like App.Serve.
func Serve(app App, server *grpc.Server, l net.Listener, opts ...Option) error {
	// The listener already accepts connections, so a caller that is faster than the server waits.
	if err := Register(app, server, l.Addr().String(), opts...); err != nil {
		_ = l.Close() // as server.Serve does
		return app.Serve(func() error { return err })
	}
	return app.Serve(func() error {
		if err := server.Serve(l); !errors.Is(err, grpc.ErrServerStopped) {
			return err
		}
		return nil
	})
}

// Register adds a server to Nacos, where its instance follows the rules. Call it when the server
// listens on address and has all its services. [registry.Record] describes what it registers. While
// Nacos is unreachable, Register succeeds and registers later.
//
// When the process stops, it fails health checks, removes the instance, waits a second for the callers
// to notice, and stops the server gracefully after its HTTP servers.
func Register(app App, server *grpc.Server, address string, opts ...Option) error {
	var record registry.Record
	for _, o := range opts {
		o.apply(&record)
	}
	p := processOf(app)
	p.client.OnShutdown(sdk.StopRPC, "grpc "+address, func(ctx context.Context) error { return p.stop.closeServer(ctx, server) })
	records := directory.Of(app)
	p.addInterfaces(records.Names(directory.GRPC, record), server.GetServiceInfo())
	if err := records.Register(directory.GRPC, address, record); err != nil {
		return fmt.Errorf("bggrpc: failed to register the server of %s: %w", p.client.Identity().Service, err)
	}
	return nil
}

// addInterfaces adds the services of a server to the report. A record counts as an interface too,
// so that callers do not wait for a colour that has no gRPC server.
func (p *process) addInterfaces(records []string, services map[string]grpc.ServiceInfo) {
	p.mu.Lock()
	for _, record := range records {
		if record != p.client.Identity().Service {
			p.providedInterfaces[record] = nil
		}
	}
	for name, info := range services {
		if isBuiltinGRPCMethod("/" + name) {
			continue
		}
		var methods []string
		for _, m := range info.Methods {
			methods = append(methods, m.Name)
		}
		slices.Sort(methods)
		p.providedInterfaces[name] = methods
	}
	p.mu.Unlock()
	p.client.Recheck()
}
