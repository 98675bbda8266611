package mixed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/logger"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	_ "github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Variables of a service's process, in addition to those of the SDK.
const (
	envService = "BLUEGREEN_TEST_MIXED_SERVICE"
	envPort    = "BLUEGREEN_TEST_MIXED_PORT"
)

const (
	topic = "orders"
	// handledPrefix begins the line that a process prints for each message.
	handledPrefix = "handled "
)

// runService runs a process until it gets SIGTERM or its parent ends.
func runService(name string) error {
	var opts []bluegreen.Option
	if name == "web" {
		opts = append(opts, bluegreen.WithoutAdapters()) // this binary links dubbo-go for the others
	}
	app, err := bluegreen.Start(name, opts...)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	return map[string]func(*bluegreen.App) error{"web": runWeb, "order": runOrder, "stock": runStock}[name](app)
}

// appendSelfToPath adds this process to the path of a request.
func appendSelfToPath(path string) string {
	return path + " " + os.Getenv(envService) + "/" + os.Getenv(sdk.EnvVersion)
}

func runWeb(app *bluegreen.App) error {
	conn, err := bggrpc.NewClient(app, "nacos:///order.grpc", grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	return bghttp.ListenAndServe(app, &http.Server{Addr: "127.0.0.1:0", ReadHeaderTimeout: eventually.Limit, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := appendSelfToPath(strings.TrimPrefix(r.URL.Path, "/"))
		if err := conn.Invoke(r.Context(), "/shop.Order/Place", wrapperspb.String(path), &wrapperspb.StringValue{}); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
		}
	})})
}

func newDubbo(name string, opts ...dubbo.InstanceOption) (*dubbo.Instance, error) {
	return dubbo.NewInstance(append(opts, dubbo.WithName(name), dubbo.WithLogger(logger.WithZap(), logger.WithLevel("error")),
		dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(os.Getenv(nacos.EnvAddress)), registry.WithRegisterInterface()))...)
}

func runOrder(app *bluegreen.App) error {
	instance, err := newDubbo("order")
	if err != nil {
		return err
	}
	dialer, err := instance.NewClient(client.WithClientNoCheck(), client.WithClientRetries(0), client.WithClientRequestTimeout(20*time.Second))
	if err != nil {
		return err
	}
	stock, err := dialer.Dial("shop.Stock", client.WithSerialization(constant.Hessian2Serialization))
	if err != nil {
		return err
	}
	place := func(ctx context.Context, req any) (any, error) {
		var reply string
		err := stock.CallUnary(ctx, []any{appendSelfToPath(req.(*wrapperspb.StringValue).GetValue())}, &reply, "Take")
		return wrapperspb.String(reply), err
	}
	srv := grpc.NewServer(bggrpc.ServerOptions(app)...)
	srv.RegisterService(&grpc.ServiceDesc{ServiceName: "shop.Order", Methods: []grpc.MethodDesc{{
		MethodName: "Place",
		Handler: func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			req := &wrapperspb.StringValue{}
			if err := decode(req); err != nil {
				return nil, err
			}
			return intercept(ctx, req, &grpc.UnaryServerInfo{FullMethod: "/shop.Order/Place"}, place)
		},
	}}}, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	return bggrpc.Serve(app, srv, l)
}

// Stock is the dubbo-go service.
type Stock struct{ orders rocketmq.Producer }

// Take sends the path of the request as a message.
func (s *Stock) Take(ctx context.Context, path string) (string, error) {
	_, err := s.orders.SendSync(ctx, primitive.NewMessage(topic, []byte(appendSelfToPath(path))))
	return "", err
}

func runStock(app *bluegreen.App) error {
	names := []string{os.Getenv("NAMESRV_ADDR")}
	plain, err := rocketmq.NewProducer(producer.WithNameServer(names), producer.WithSendMsgTimeout(eventually.Limit))
	if err != nil {
		return err
	}
	books, err := rmq.NewPushConsumer(app, consumer.WithGroupName("books"), consumer.WithNameServer(names))
	if err != nil {
		return err
	}
	err = books.Subscribe(topic, consumer.MessageSelector{}, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		fmt.Println(handledPrefix + appendSelfToPath(string(msgs[0].Body)))
		return consumer.ConsumeSuccess, nil
	})
	port, noPort := strconv.Atoi(os.Getenv(envPort))
	if err := errors.Join(err, noPort, plain.Start(), books.Start()); err != nil {
		return err
	}
	instance, err := newDubbo("stock", dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp("127.0.0.1"), protocol.WithPort(port)))
	if err != nil {
		return err
	}
	srv, err := instance.NewServer()
	if err != nil {
		return err
	}
	if err := srv.RegisterService(&Stock{rmq.Producer(app, plain)}, server.WithInterface("shop.Stock"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
		return err
	}
	return app.Serve(srv.Serve)
}
