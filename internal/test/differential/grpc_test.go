package differential

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

var callKinds = []grpc.StreamDesc{
	{StreamName: "Unary"}, {StreamName: "Upload", ClientStreams: true}, {StreamName: "Download", ServerStreams: true},
	{StreamName: "Chat", ClientStreams: true, ServerStreams: true},
}

var endings = []string{"succeeds", "rejects", "is unavailable", "fails", "times out", "panics", "answers early", "loses its client"}

// grpcRun is one call in one setup.
type grpcRun struct {
	*transcript
	kind                     grpc.StreamDesc
	ending                   string
	requests, replies, bytes int
	pairs                    []string
	hasDeadline              bool
}

func drawGRPCRun(seed int) *grpcRun {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	x := &grpcRun{
		transcript: newTranscript(), kind: callKinds[seed%len(callKinds)], ending: endings[seed/len(callKinds)%len(endings)],
		requests: 1, replies: 1, bytes: oneOf(random, 0, 100, 200_000), hasDeadline: random.IntN(2) == 0,
		pairs: oneOf(random, nil, []string{"user", "ann", "user", "bob"}, []string{"token-bin", "\x00\xff", "Empty", ""}),
	}
	if x.kind.ClientStreams {
		x.requests = random.IntN(4)
	}
	if x.kind.ServerStreams {
		x.replies = random.IntN(4)
	}
	return x
}

// serve is the handler of all kinds.
func (x *grpcRun) serve(ctx context.Context, receive, send func(any) error) error {
	x.running.Add(1)
	defer x.running.Add(-1)
	md, _ := metadata.FromIncomingContext(ctx)
	_, hasDeadline := ctx.Deadline()
	method, _ := grpc.Method(ctx)
	x.note("call", method, hasDeadline, withoutDecisions(md), grpc.SetHeader(ctx, metadata.Pairs(x.pairs...)), grpc.SetTrailer(ctx, metadata.Pairs(x.pairs...)))
	if x.ending == "answers early" {
		return status.Error(codes.Unauthenticated, "log in")
	}
	for m := new(pb.Payload); receive(m) == nil; {
		x.note("requests", summarize(m.GetBody(), nil))
	}
	if x.ending == "loses its client" {
		x.arrived <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	}
	for i := 0; i < x.replies && (x.kind.ServerStreams || x.ending == "succeeds"); i++ {
		x.note("sent", send(&pb.Payload{Body: content(x.bytes + i)}))
	}
	if x.ending == "panics" {
		panic("bug")
	}
	return map[string]error{
		"rejects":        must(status.New(codes.NotFound, "没有 100%").WithDetails(&pb.Payload{Body: []byte("why")})).Err(),
		"is unavailable": status.Error(codes.Unavailable, "later"), "fails": errors.New("bug"), "times out": context.DeadlineExceeded,
	}[x.ending]
}

func (x *grpcRun) call(ctx context.Context, conn *grpc.ClientConn) {
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	if x.pairs != nil {
		ctx = metadata.AppendToOutgoingContext(ctx, x.pairs...)
	}
	if x.hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Hour)
		defer cancel()
	}
	if x.ending == "loses its client" {
		go func() { <-x.arrived; leave() }()
	}
	var header, trailer metadata.MD
	var err error
	method, request, reply := "/shop.Web/"+x.kind.StreamName, &pb.Payload{Body: content(x.bytes)}, new(pb.Payload)
	opts := []grpc.CallOption{grpc.WaitForReady(true), grpc.Header(&header), grpc.Trailer(&trailer)}
	if x.kind.StreamName == "Unary" {
		err = conn.Invoke(ctx, method, request, reply, opts...)
		x.note("replies", summarize(reply.GetBody(), err))
	} else {
		stream := must(conn.NewStream(ctx, &x.kind, method, opts...))
		for range x.requests {
			_ = stream.SendMsg(request) // RecvMsg has the status
		}
		for err = stream.CloseSend(); err == nil; x.note("replies", summarize(reply.GetBody(), err)) {
			err = stream.RecvMsg(reply)
		}
	}
	if x.note("status", err, status.Convert(err).Details()); x.ending != "loses its client" {
		delete(header, "trailer")    // the hop announces them in one line
		delete(header, "set-cookie") // of the visitor
		delete(header, "cache-control")
		x.note("metadata", header, trailer)
	}
}

func recoverAsError(err *error) {
	if p := recover(); p != nil {
		*err = status.Error(codes.Internal, fmt.Sprint(p))
	}
}

// grpcService runs one call at a time.
type grpcService struct{ current atomic.Pointer[grpcRun] }

func (s *grpcService) serveUnary(ctx context.Context, request any) (reply any, err error) {
	var end error
	err = s.current.Load().serve(ctx, func(m any) (err error) {
		m.(*pb.Payload).Body, err, end = request.(*pb.Payload).GetBody(), end, io.EOF
		return err
	}, func(m any) error { reply = m; return nil })
	return reply, err
}

func (s *grpcService) newServer(opts ...grpc.ServerOption) *grpc.Server {
	desc := grpc.ServiceDesc{ServiceName: "shop.Web", Methods: []grpc.MethodDesc{{
		MethodName: "Unary", Handler: func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			request := new(pb.Payload)
			return intercept(ctx, must(request, decode(request)), &grpc.UnaryServerInfo{FullMethod: "/shop.Web/Unary"}, s.serveUnary)
		},
	}}}
	for _, kind := range callKinds[1:] {
		kind.Handler = func(_ any, stream grpc.ServerStream) error {
			return s.current.Load().serve(stream.Context(), stream.RecvMsg, stream.SendMsg)
		}
		desc.Streams = append(desc.Streams, kind)
	}
	server := grpc.NewServer(append(opts,
		grpc.UnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (_ any, err error) {
			defer recoverAsError(&err)
			return next(ctx, request)
		}),
		grpc.StreamInterceptor(func(service any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) (err error) {
			defer recoverAsError(&err)
			return next(service, stream)
		}))...)
	server.RegisterService(&desc, nil)
	return server
}

func (s *grpcService) compare(t *testing.T, name string, plain, withSDK *grpc.ClientConn) {
	defer plain.Close()
	defer withSDK.Close()
	for seed := range soak.Pick(3, 50) * len(callKinds) * len(endings) {
		want, got := drawGRPCRun(seed), drawGRPCRun(seed)
		for x, conn := range map[*grpcRun]*grpc.ClientConn{want: plain, got: withSDK} {
			s.current.Store(x)
			x.call(t.Context(), conn)
			x.awaitHandlers(t)
		}
		if runs := strings.Count(got.notes["call"], "\n"); runs != 1 {
			t.Errorf("seed %d, %s: the handler ran %d times, want 1", seed, name, runs)
		}
		got.expectEqual(t, want.transcript, fmt.Sprintf("seed %d (%s %s), %s", seed, got.kind.StreamName, got.ending, name))
	}
}

var dialOptions = []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithAuthority("web"), grpc.WithNoProxy()}

func dialPlain(address string) *grpc.ClientConn { return must(grpc.NewClient(address, dialOptions...)) }

func TestGRPC(t *testing.T) {
	var service grpcService
	plain, listener := service.newServer(), must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = plain.Serve(listener) }()
	defer plain.Stop()
	config := nacos.Config{Address: devstack.RunT(t).Addr()}
	start := func(id sdk.Identity) *bluegreen.App {
		app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithNacos(config), bluegreen.WithClient(quiet...))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = app.Stop() })
		return app
	}
	rules, web, gateway := rulestest.New(t, config.Address, sdk.Group), start(sdk.Identity{Service: "web", Color: sdk.Blue}), start(sdk.Identity{Service: "gateway"})
	server, own := service.newServer(bggrpc.ServerOptions(web)...), must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = bggrpc.Serve(web, server, own) }()
	for _, state := range []sdk.State{sdk.Idle, sdk.Active} {
		if state == sdk.Active {
			rules.Publish(newChannel(state))
			eventually.True(t, "the release has begun", func() bool { return web.Client().Rules().AnyActive() && gateway.Client().Rules().AnyActive() })
		}
		for name, conn := range map[string]*grpc.ClientConn{
			"both ends": must(bggrpc.NewClient(gateway, "nacos:///web.grpc", dialOptions...)),
			"caller":    must(bggrpc.NewClient(gateway, listener.Addr().String(), dialOptions...)),
			"server":    dialPlain(own.Addr().String()),
		} {
			service.compare(t, name+", "+string(state), dialPlain(listener.Addr().String()), conn)
		}
	}
	for _, app := range []*bluegreen.App{web, gateway} {
		counter := app.Client().Activity().Counter("shop")
		eventually.True(t, "all calls have ended", func() bool { return counter.Starts(sdk.Blue) > 0 && counter.InFlight(sdk.Blue) == 0 })
	}
}

func TestGRPCAtAnEntry(t *testing.T) {
	var service grpcService
	c := &cluster{t: t, isHTTP2: true, handler: service.newServer(), observe: func(h http.Handler) http.Handler { return h }}
	setups := c.startServers()
	defer c.watchLeftovers()()
	for _, s := range setups[1:] {
		service.compare(t, s.name, dialPlain(setups[0].address), dialPlain(s.address))
	}
}
