package bggrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"google.golang.org/grpc"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Option configures [Serve] and [Register].
type Option interface{ apply(*recordName) }

// WithRecord sets the group and the name under which Nacos lists the server. An empty group is the
// default group. The default name is the service of the process followed by ".grpc", as in Kratos.
func WithRecord(group, name string) Option { return recordName{group, name} }

func (n recordName) apply(to *recordName) { *to = n }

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

// adapterMetadataKey is in the metadata of instances that this package has registered. Their processes report
// their interfaces, and need no baggage.
const adapterMetadataKey = "bg.grpc"

// connectTimeout is how long a registration waits for the address of Nacos and for its client.
const connectTimeout = time.Minute

// Register adds a server to Nacos, where its instance follows the rules. Call it when the server
// listens and has all its services. address is the host and port that callers connect to. If the host
// is empty or means all interfaces, Register uses the first IPv4 address of the machine.
//
// When the process stops, it removes the instance, waits a second for the callers to notice, and then
// stops the server gracefully. While Nacos is unreachable, Register succeeds and registers later.
func Register(app App, server *grpc.Server, address string, opts ...Option) error {
	p := processOf(app)
	name := recordName{name: p.client.Identity().Service + ".grpc"}
	for _, o := range opts {
		o.apply(&name)
	}
	host, port, err := splitAddress(address)
	if err != nil {
		return fmt.Errorf("bggrpc: failed to register service %s: %w", name.name, err)
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), connectTimeout,
		fmt.Errorf("no connection to Nacos after %v; set %s", connectTimeout, nacos.EnvAddress))
	defer cancel()
	n, err := p.awaitNaming(ctx)
	if err != nil {
		return fmt.Errorf("bggrpc: failed to register service %s: %w", name.name, err)
	}
	p.addInterfaces(name.name, server.GetServiceInfo())
	p.client.OnShutdown(sdk.StopRPC, "grpc "+address, func(ctx context.Context) error { return p.stop.closeServer(ctx, server) })
	_, err = registry.Follow(p.client, n, []vo.RegisterInstanceParam{{
		GroupName: name.group, ServiceName: name.name, Ip: host, Port: port, Metadata: map[string]string{adapterMetadataKey: "1"},
	}})
	return err
}

// splitAddress returns the host and the port to register.
func splitAddress(address string) (host string, port uint64, err error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	if port, err = strconv.ParseUint(digits, 10, 16); err != nil || port == 0 {
		return "", 0, fmt.Errorf("invalid address %s: want a port from 1 to 65535", address)
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = naming.HostIP()
	}
	return host, port, nil
}

// addInterfaces adds the services of a server to the report. The record counts as an interface too,
// so that callers do not wait for a colour that has no gRPC server.
func (p *process) addInterfaces(record string, services map[string]grpc.ServiceInfo) {
	p.mu.Lock()
	if record != p.client.Identity().Service {
		p.providedInterfaces[record] = nil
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
