package world

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/registry"
)

// Application replaces the model's code and users with the handlers and clients of a test. Its story needs services=3.
// The gateway is a [httputil.ReverseProxy] for order, and order may call stock and pay.
//
// The judge sees no calls of an application. [Result.Audit] has what its clients got.
type Application struct {
	// Old has the code of all services. New has that of the services that the release changes.
	Old, New Handlers
	// Visit sends the requests of one user: GET for the path / of any host. It is called concurrently.
	Visit func(*http.Client)
	// IsHTTP2 means that users connect with HTTP/2.
	IsHTTP2 bool
}

// Handlers is one version of the services of an [Application].
type Handlers struct {
	Order, Stock http.Handler
	Pay          func(context.Context) error // the method of a gRPC server
}

// services returns the names of those that have a handler.
func (h Handlers) services() (names []string) {
	for i, hasCode := range []bool{h.Order != nil, h.Stock != nil, h.Pay != nil} {
		if hasCode {
			names = append(names, allServices[i])
		}
	}
	return names
}

func (a *Application) servicesField() string {
	return "services: [" + strings.Join(a.New.services(), ", ") + "]"
}

// dependencies are the clients of a process of order.
type dependencies struct {
	stock http.RoundTripper
	pay   *grpc.ClientConn
}

func dependenciesOf(ctx context.Context) dependencies {
	return ctx.Value(processKey{}).(*process).dependencies
}

// Stock returns the transport for http://stock. ctx is that of a request in order.
func Stock(ctx context.Context) http.RoundTripper { return dependenciesOf(ctx).stock }

// Pay calls the service pay. ctx is that of a request in order.
func Pay(ctx context.Context) error {
	return dependenciesOf(ctx).pay.Invoke(ctx, payMethod, new(emptypb.Empty), new(emptypb.Empty))
}

const payMethod = "/shop.Pay/Call"

// Proxy returns a proxy for a service. Like nginx, it answers a client that has left with status 499.
func Proxy(service string, transport http.RoundTripper) http.Handler {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: service})
	proxy.Transport, proxy.ErrorLog = transport, discardedLog
	proxy.ErrorHandler = func(w http.ResponseWriter, r *http.Request, _ error) {
		if r.Context().Err() != nil {
			w.WriteHeader(statusClientLeft)
		} else {
			w.WriteHeader(http.StatusBadGateway)
		}
	}
	return proxy
}

var discardedLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)

// serveApplication runs the server of the process until that has stopped.
func (p *process) serveApplication() (err error) {
	a, server := p.world.Application, p.newHTTPServer()
	code := a.Old
	if p.version == newVersion {
		code = a.New
	}
	switch p.host.service {
	case gateway:
		server.Handler = Proxy("order", bghttp.Transport(p, newTransport(p.dial), "order"))
	case "order":
		server.Handler = withRoute(code.Order)
		p.dependencies.stock = bghttp.Transport(p, newTransport(p.dial), "stock")
		p.dependencies.pay, err = p.dialGRPC("pay")
	case "stock":
		server.Handler = withRoute(code.Stock)
	default:
		return p.servePay(code.Pay)
	}
	server.ErrorLog = discardedLog
	if p.host.service == p.world.entryService() {
		server.Protocols = new(http.Protocols)
		server.Protocols.SetHTTP1(true)
		server.Protocols.SetUnencryptedHTTP2(a.IsHTTP2)
		err = errors.Join(err, p.world.auditor.watch(p, server))
	}
	if err != nil {
		return err
	}
	return p.serveHTTP(server)
}

func withRoute(h http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", h)
	return mux
}

func (p *process) servePay(method func(context.Context) error) error {
	l, err := network.Listen(p.listenAddress())
	if err != nil {
		return err
	}
	handler := func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		request := new(emptypb.Empty)
		if err := decode(request); err != nil {
			return nil, err
		}
		return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: payMethod}, func(ctx context.Context, _ any) (any, error) {
			return new(emptypb.Empty), method(ctx)
		})
	}
	server := grpc.NewServer(bggrpc.ServerOptions(p)...)
	server.RegisterService(&grpc.ServiceDesc{ServiceName: grpcInterface("pay"), Methods: []grpc.MethodDesc{{MethodName: "Call", Handler: handler}}}, nil)
	return bggrpc.Serve(p, server, l, bggrpc.As(registry.Record{Name: "pay"}))
}
