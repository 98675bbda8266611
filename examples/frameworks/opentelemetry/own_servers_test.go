package opentelemetry

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/pprof"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/labstack/echo/v5"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func startGateway(t *testing.T, channels ...*sdk.Channel) *bluegreen.App {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	app, err := bluegreen.Start("gateway", bluegreen.WithSource(source), bluegreen.WithoutAdapters(), bluegreen.WithIdentity(sdk.Identity{Service: "gateway"}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() })
	if err := app.Client().WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	return app
}

// ownRouters returns handlers that give call the context which their framework offers.
func ownRouters(call func(context.Context)) map[string]http.Handler {
	gin.SetMode(gin.ReleaseMode)
	ginRouter, echoRouter := gin.New(), echo.New()
	ginRouter.GET("/", func(c *gin.Context) { call(c) })
	echoRouter.GET("/", func(c *echo.Context) error { call(c.Request().Context()); return nil })
	return map[string]http.Handler{
		"net/http": http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { call(r.Context()) }), "gin": ginRouter, "echo": echoRouter,
	}
}

// getEverySecond serves a few requests in fake time.
func getEverySecond(t *testing.T, handler http.Handler) {
	t.Helper()
	listener := bufconn.Listen(1 << 16)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return listener.DialContext(ctx) }}}
	for range 4 {
		res, err := client.Get("http://gateway/")
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		time.Sleep(time.Second)
	}
}

func wantPlainServers(t *testing.T, app *bluegreen.App, name string, want ...lostcontext.PlainServer) {
	t.Helper()
	report := app.Client().State()
	sections, _ := sdk.ReadSections[[]lostcontext.PlainServer](&report, lostcontext.PlainServersSection)
	if got := slices.Concat(sections...); !slices.Equal(got, want) {
		t.Errorf("%s: got the servers %v, want %v", name, got, want)
	}
}

func TestOwnHTTPServerIsNamedIfItMakesCalls(t *testing.T) {
	for name := range ownRouters(nil) {
		synctest.Test(t, func(t *testing.T) {
			app := startGateway(t)
			router := ownRouters(func(ctx context.Context) { app.Tracer().StartCall(ctx, "stock", nil) })[name]
			getEverySecond(t, app.Tracer().Middleware()(router))
			getEverySecond(t, http.HandlerFunc(pprof.Cmdline))
			getEverySecond(t, ownRouters(func(ctx context.Context) {
				ctx, _ = app.Tracer().Start(ctx, nil)
				app.Tracer().StartCall(ctx, "stock", nil)
			})[name])
			wantPlainServers(t, app, name)
			getEverySecond(t, router)
			wantPlainServers(t, app, name, lostcontext.PlainServer{Kind: census.HTTP})
		})
	}
}

func TestOwnGRPCServerIsNamedIfItMakesCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		app, listener := startGateway(t), bufconn.Listen(1<<16)
		server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
			app.Tracer().StartCall(stream.Context(), "stock", nil)
			return stream.SendMsg(&emptypb.Empty{})
		}))
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		conn, err := grpc.NewClient("passthrough:///gateway", grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for range 4 {
			if err := conn.Invoke(t.Context(), "/shop.Gateway/Buy", &emptypb.Empty{}, &emptypb.Empty{}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		wantPlainServers(t, app, "grpc-go", lostcontext.PlainServer{Kind: census.GRPC})
	})
}

type tenantKey struct{}

// tenantContext is a program's own type of context.
type tenantContext struct {
	context.Context
	tenant int
}

func (c tenantContext) Value(key any) any {
	if key == (tenantKey{}) {
		return c.tenant
	}
	return c.Context.Value(key)
}

// gin gives each of these requests the same context from its pool.
func TestWorkKeepsTheValuesOfItsOwnGinRequest(t *testing.T) {
	app := startGateway(t, &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	})
	describe := func(ctx context.Context) string {
		return fmt.Sprint(tracing.FromContext(ctx).Text(), ctx.Value("user"), ctx.Value(tenantKey{}))
	}
	wants, requests := map[context.Context]string{}, 0
	gin.SetMode(gin.ReleaseMode)
	router := gin.New()
	router.GET("/", func(c *gin.Context) {
		requests++
		c.Set("user", requests)
		derived, cancel := context.WithTimeout(context.WithValue(c, tenantKey{}, requests), time.Hour)
		defer cancel()
		for _, ctx := range []context.Context{
			c, derived, context.WithoutCancel(derived), tenantContext{c, requests}, context.WithoutCancel(&tenantContext{derived, -requests}),
		} {
			started := make(chan context.Context)
			app.Go(ctx, "export", func(work context.Context) { started <- work })
			for _, later := range []context.Context{tracing.Detach(ctx), tracing.Detach(tracing.Detach(ctx)), <-started} {
				wants[later] = describe(ctx)
			}
		}
	})
	for range 20 {
		app.Tracer().Middleware()(router).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
	}
	for ctx, want := range wants {
		if got := describe(ctx); got != want || tracing.FromContext(ctx) == nil {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
