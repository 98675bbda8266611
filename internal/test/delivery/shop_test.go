package delivery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"testing"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/logger"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	_ "github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	channel     = "checkout"
	serviceName = "shop.Stock"
	methodName  = "Call"
	fullMethod  = "/" + serviceName + "/" + methodName
)

// The protocols.
const (
	overHTTP   = "HTTP"
	overGRPC   = "gRPC"
	overTriple = "triple"
)

var plaintext = grpc.WithTransportCredentials(insecure.NewCredentials())

// handler is the code of the service.
type handler func(context.Context) (string, error)

// invoker calls the handler with a name.
type invoker func(ctx context.Context, name string) error

// shop is a process of stock in a release.
type shop struct {
	t        *testing.T
	app      *bluegreen.App
	handlers sync.Map           // handler, by name
	clients  map[string]invoker // without the SDK, by protocol
	callers  map[string]invoker // with the SDK
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func startShop(t *testing.T) *shop {
	address := devstack.RunT(t).Addr()
	rulestest.New(t, address, sdk.Group).Publish(rulestest.Active(channel, "stock", sdk.PerColor[int]{Green: 1}, sdk.Both(sdk.Full)))
	s := &shop{t: t, clients: map[string]invoker{}, callers: map[string]invoker{}}
	s.app = must(bluegreen.Start("stock", bluegreen.WithIdentity(sdk.Identity{Service: "stock", Color: sdk.Green}),
		bluegreen.WithNacos(nacos.Config{Address: address, CacheDir: t.TempDir()}),
		bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))))(t)
	s.serveHTTP()
	s.serveGRPC()
	s.serveTriple(address)
	s.handlers.Store("", handler(answer))
	for _, invokers := range []map[string]invoker{s.clients, s.callers} {
		for protocol, invoke := range invokers {
			eventually.NoError(t, protocol+" answers", func() error { return invoke(t.Context(), "") })
		}
	}
	return s
}

func (s *shop) handle(ctx context.Context, name string) (*wrapperspb.StringValue, error) {
	h, _ := s.handlers.Load(name)
	text, err := h.(handler)(ctx)
	return wrapperspb.String(text), err
}

func (s *shop) serveHTTP() {
	address := freeport.Addr(s.t)
	serve := func(w http.ResponseWriter, r *http.Request) {
		switch reply, err := s.handle(r.Context(), r.FormValue("name")); {
		case err != nil && r.Context().Err() != nil:
			w.WriteHeader(499)
		case err != nil:
			w.WriteHeader(http.StatusInternalServerError)
		case reply.GetValue() == unsendable:
			w.Header().Set("Content-Length", "100")
		default:
			_, _ = io.WriteString(w, reply.GetValue())
		}
	}
	go func() {
		_ = bghttp.ListenAndServe(s.app, &http.Server{Addr: address, Handler: http.HandlerFunc(serve)})
	}()
	s.clients[overHTTP] = httpInvoker(&http.Transport{}, address)
	s.callers[overHTTP] = httpInvoker(bghttp.Transport(s.app, nil, "stock.http"), "stock.http")
}

func httpInvoker(transport http.RoundTripper, host string) invoker {
	return func(ctx context.Context, name string) error {
		r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+host+"/?name="+name, http.NoBody)
		res, err := transport.RoundTrip(r)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, res.Body)
		if res.StatusCode != http.StatusOK {
			err = fmt.Errorf("status %d", res.StatusCode)
		}
		return errors.Join(err, res.Body.Close())
	}
}

func (s *shop) serveGRPC() {
	grpcServer, l := grpc.NewServer(bggrpc.ServerOptions(s.app)...), must(net.Listen("tcp", "127.0.0.1:0"))(s.t)
	grpcServer.RegisterService(&grpc.ServiceDesc{ServiceName: serviceName, Methods: []grpc.MethodDesc{{
		MethodName: methodName,
		Handler: func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			name := new(wrapperspb.StringValue)
			if err := decode(name); err != nil {
				return nil, err
			}
			return intercept(ctx, name, &grpc.UnaryServerInfo{FullMethod: fullMethod}, func(ctx context.Context, _ any) (any, error) {
				return s.handle(ctx, name.GetValue())
			})
		},
	}}}, nil)
	go func() { _ = bggrpc.Serve(s.app, grpcServer, l) }()
	s.clients[overGRPC] = grpcInvoker(must(grpc.NewClient("passthrough:///"+l.Addr().String(), plaintext))(s.t))
	s.callers[overGRPC] = grpcInvoker(must(bggrpc.NewClient(s.app, "nacos:///stock.grpc", plaintext))(s.t))
}

func grpcInvoker(conn *grpc.ClientConn) invoker {
	return func(ctx context.Context, name string) error {
		return conn.Invoke(ctx, fullMethod, wrapperspb.String(name), new(wrapperspb.StringValue))
	}
}

// serveTriple uses grpc-go as the client without the SDK.
func (s *shop) serveTriple(nacosAddress string) {
	address := netip.MustParseAddrPort(freeport.Addr(s.t))
	s.t.Setenv(constant.DubboIpToRegistryKey, address.Addr().String())
	instance := must(dubbo.NewInstance(dubbo.WithName("stock"), dubbo.WithLogger(logger.WithZap(), logger.WithLevel("error")),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(nacosAddress), registry.WithRegisterInterface()),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp(address.Addr().String()), protocol.WithPort(int(address.Port())))))(s.t)
	tripleServer := must(instance.NewServer())(s.t)
	provider := &Provider{s}
	err := tripleServer.Register(provider, &common.ServiceInfo{InterfaceName: serviceName, ServiceType: provider, Methods: []common.MethodInfo{{
		Name: methodName, Type: constant.CallUnary, ReqInitFunc: func() any { return new(wrapperspb.StringValue) },
		MethodFunc: func(ctx context.Context, args []any, _ any) (any, error) {
			reply, err := provider.Call(ctx, args[0].(*wrapperspb.StringValue))
			return triple.NewResponse(reply), err
		},
	}}}, server.WithInterface(serviceName))
	if err != nil {
		s.t.Fatal(err)
	}
	go func() { _ = s.app.Serve(tripleServer.Serve) }()
	dialer := must(instance.NewClient(client.WithClientRequestTimeout(eventually.Limit), client.WithClientClusterFailFast(), client.WithClientNoCheck()))(s.t)
	conn := must(dialer.DialWithInfo(serviceName, &client.ClientInfo{InterfaceName: serviceName, MethodNames: []string{methodName}}))(s.t)
	s.clients[overTriple] = grpcInvoker(must(grpc.NewClient("passthrough:///"+address.String(), plaintext))(s.t))
	s.callers[overTriple] = func(ctx context.Context, name string) error {
		return conn.CallUnary(ctx, []any{wrapperspb.String(name)}, new(wrapperspb.StringValue), methodName)
	}
}

// Provider is the service of dubbo-go, which needs an exported type.
type Provider struct{ shop *shop }

func (p *Provider) Call(ctx context.Context, name *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	return p.shop.handle(ctx, name.GetValue())
}
