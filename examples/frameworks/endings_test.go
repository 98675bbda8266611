package frameworks

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/go-kratos/kratos/v3/middleware"
	kratosgrpc "github.com/go-kratos/kratos/v3/transport/grpc"
	"github.com/zeromicro/go-zero/core/conf"
	"github.com/zeromicro/go-zero/zrpc"
	"google.golang.org/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/endings/grpcendings"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

func TestKratosCountsWhatItsCallerGot(t *testing.T) {
	unary := func(next middleware.Handler) middleware.Handler {
		return func(ctx context.Context, req any) (any, error) {
			return grpcendings.UnaryInterceptor(ctx, req, nil, grpc.UnaryHandler(next))
		}
	}
	grpcendings.Run(t, grpcendings.Server{HasOuterMiddleware: true, Start: func(app *bluegreen.App, service pb.TestServiceServer) string {
		l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
		server := kratosgrpc.NewServer(kratosgrpc.Listener(l), kratosgrpc.Timeout(time.Hour), kratosgrpc.Middleware(unary),
			kratosgrpc.StreamInterceptor(grpcendings.StreamInterceptor), kratosgrpc.Options(bggrpc.OuterServerOptions(app)...))
		pb.RegisterTestServiceServer(server, service)
		go func() { _ = server.Start(context.Background()) }()
		t.Cleanup(server.Server.Stop)
		return l.Addr().String()
	}})
}

func TestGoZeroCountsWhatItsCallerGot(t *testing.T) {
	grpcendings.Run(t, grpcendings.Server{Start: func(app *bluegreen.App, service pb.TestServiceServer) string {
		address := "127.0.0.1:" + strconv.Itoa(freeport.New(t))
		// The breaker and the load shedder would refuse calls at random.
		const settings = "Name: stock\nTimeout: 3600000\nCpuThreshold: 0\nDevServer: {Enabled: false}\nMiddlewares: {Breaker: false}\nLog: {Level: severe}\nListenOn: "
		var c zrpc.RpcServerConf
		if err := conf.LoadFromYamlBytes([]byte(settings+address), &c); err != nil {
			t.Fatal(err)
		}
		started := make(chan *grpc.Server, 1)
		server := zrpc.MustNewServer(c, func(s *grpc.Server) {
			pb.RegisterTestServiceServer(s, service)
			started <- s
		})
		server.AddUnaryInterceptors(grpcendings.UnaryInterceptor)
		server.AddStreamInterceptors(grpcendings.StreamInterceptor)
		server.AddOptions(bggrpc.ServerOptions(app)...)
		go server.Start()
		t.Cleanup(eventually.Received(t, "the server starts", started).Stop)
		return address
	}})
}
