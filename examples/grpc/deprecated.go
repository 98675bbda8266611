package grpc

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Receive returns an option for grpc.NewServer. Each unary call continues with the decisions that
// it carries. Streams need a corresponding stream interceptor.
//
// Deprecated: use bggrpc.ServerOptions.
func Receive(tracer *tracing.Tracer) grpc.ServerOption {
	return grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
		tracer.Wait(ctx)
		ctx, trail := readIncomingDecisions(ctx, tracer, info.FullMethod)
		var reply any
		var err error
		tracer.Handle(trail, tracing.Operation{Name: info.FullMethod}, func() tracing.Result {
			reply, err = handler(ctx, req)
			return tracing.Result{Failed: err != nil}
		})
		return reply, err
	})
}

// readIncomingDecisions reads the decisions of a call. A caller with the SDK also names the method that it calls.
func readIncomingDecisions(ctx context.Context, tracer *tracing.Tracer, method string) (context.Context, *tracing.Trail) {
	texts := metadata.ValueFromIncomingContext(ctx, tracing.Key)
	switch {
	case len(texts) == 0:
		return tracer.Receive(ctx, "", false)
	case slices.Contains(metadata.ValueFromIncomingContext(ctx, tracing.TargetKey), method):
		return tracer.ReceiveDirect(ctx, texts[0])
	}
	return tracer.Receive(ctx, texts[0], true)
}

// Serve registers the listener's address, which callers must be able to reach, and serves until
// SIGTERM. Then it deregisters and finishes the running calls.
//
// Deprecated: use bggrpc.Serve.
func Serve(app *bluegreen.App, naming naming_client.INamingClient, srv *grpc.Server, l net.Listener, opts ...registry.Option) error {
	address, err := netip.ParseAddrPort(l.Addr().String())
	if err != nil {
		return err
	}
	app.Client().OnShutdown(sdk.StopRPC, "grpc", func(ctx context.Context) error {
		defer context.AfterFunc(ctx, srv.Stop)()
		srv.GracefulStop()
		return nil
	})
	return app.Serve(func() error {
		instance := vo.RegisterInstanceParam{ServiceName: app.Client().Identity().Service, Ip: address.Addr().String(), Port: uint64(address.Port())}
		if _, err := registry.Follow(app.Client(), naming, []vo.RegisterInstanceParam{instance}, opts...); err != nil {
			return err
		}
		return srv.Serve(l)
	})
}

// Dial returns a connection to a service. It closes when the process stops. naming is the result of
// registry.Decorate.
//
// Deprecated: use bggrpc.NewClient.
func Dial(app *bluegreen.App, naming *registry.Naming, service string, opts ...grpc.DialOption) (*Conn, error) {
	instances, err := pick.Open(app.Tracer(), naming, "", service)
	if err != nil {
		return nil, err
	}
	c := &Conn{Service: instances, Options: opts}
	app.Client().OnShutdown(sdk.StopClients, "grpc "+service, func(context.Context) error { c.Close(); return nil })
	return c, nil
}

// Conn replaces a *grpc.ClientConn. Generated clients accept it without changes.
//
// Deprecated: use bggrpc.NewClient.
type Conn struct {
	Service *pick.Service
	Options []grpc.DialOption

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn // by address; an idle one closes its connection after half an hour
}

// Invoke makes a call to an instance of the colour that was decided for its request.
func (c *Conn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	ctx, call := c.Service.Begin(ctx)
	defer call.End()
	conn, err := c.pickConnection(call)
	if err != nil {
		return err
	}
	err = conn.Invoke(addOutgoingDecisions(ctx, method), method, args, reply, opts...)
	call.Attempted(err != nil)
	return err
}

// NewStream opens a stream. The call ends when the stream ends.
func (c *Conn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	ctx, call := c.Service.Begin(ctx)
	conn, err := c.pickConnection(call)
	if err != nil {
		call.End()
		return nil, err
	}
	stream, err := conn.NewStream(addOutgoingDecisions(ctx, method), desc, method, append(opts, grpc.OnFinish(func(error) { call.End() }))...)
	if err != nil {
		call.End()
	}
	return stream, err
}

func (c *Conn) pickConnection(call *pick.Call) (*grpc.ClientConn, error) {
	in, err := call.Pick()
	if err != nil {
		return nil, err
	}
	address := net.JoinHostPort(in.Ip, strconv.FormatUint(in.Port, 10))
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn := c.conns[address]; conn != nil {
		return conn, nil
	}
	conn, err := grpc.NewClient("passthrough:///"+address, c.Options...)
	if err != nil {
		return nil, err
	}
	if c.conns == nil {
		c.conns = map[string]*grpc.ClientConn{}
	}
	c.conns[address] = conn
	return conn, nil
}

// addOutgoingDecisions adds the decisions to the outgoing metadata. They are complete only after Pick.
func addOutgoingDecisions(ctx context.Context, method string) context.Context {
	if text := tracing.FromContext(ctx).Text(); text != "" {
		return metadata.AppendToOutgoingContext(ctx, tracing.Key, text, tracing.TargetKey, method)
	}
	return ctx
}

// Close closes all connections.
func (c *Conn) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close()
	}
}
