package bggrpc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"go.opentelemetry.io/otel/baggage"
	"google.golang.org/grpc"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health/grpc_health_v1"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	unaryMethod = pb.TestService_UnaryCall_FullMethodName
	testService = "grpc.testing.TestService"
)

func serviceConfig(rest string) grpc.DialOption {
	return grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"bluegreen": {}}], ` + rest + `}`)
}

func TestRequestsStayOnTheirColor(t *testing.T) {
	c := newCluster(t)
	c.serveBoth()
	gateway := c.connect(2)
	gateway.awaitBlockers()
	gateway.wantAllCallsOnServer(t.Context(), "green")
	early, _ := gateway.Tracer().Start(t.Context(), nil)

	c.publish(func(ch *sdk.Channel) { ch.Share = sdk.Both(1) })
	seen := map[string]bool{}
	for range 64 {
		ctx, trail := gateway.Tracer().Start(t.Context(), nil)
		color := trail.Decisions()[0].Color.String()
		if first, second := gateway.call(ctx), gateway.call(ctx); first != color || second != color {
			t.Fatalf("a request on %s called %s and %s", color, first, second)
		}
		seen[color] = true
	}
	if len(seen) != 2 {
		t.Errorf("colours at 1:1: %v, want both", seen)
	}

	c.publish(func(ch *sdk.Channel) { ch.Share = sdk.PerColor[int]{Blue: 1} })
	gateway.wantAllCallsOnServer(t.Context(), "blue")
	gateway.wantAllCallsOnServer(early, "green")
	copied := metadata.AppendToOutgoingContext(t.Context(), tracing.Key, tracing.FromContext(early).Text())
	gateway.wantAllCallsOnServer(copied, "green")

	c.publish(func(ch *sdk.Channel) { ch.Stage.Green = sdk.Out })
	gateway.awaitReady(1)
	gateway.awaitBlockers()
}

func TestCallWaitsForAColorThatIsConnecting(t *testing.T) {
	c := newCluster(t)
	c.serve(sdk.Identity{Color: sdk.Blue})
	green, l := c.newServer(sdk.Identity{Color: sdk.Green}), listen(t)
	if err := Register(green, green.grpc, l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	gateway := c.connect(1)
	gateway.awaitBlockers("stock/green has no ready connection")
	call := processOf(gateway).beginCall(t.Context(), stockTarget, unaryMethod)
	if _, err := gateway.picker().Pick(balancer.PickInfo{Ctx: call, FullMethodName: unaryMethod}); !errors.Is(err, balancer.ErrNoSubConnAvailable) {
		t.Errorf("pick while green connects: %v, want it to wait", err)
	}
	call.route.End()

	go func() { _ = green.grpc.Serve(l) }()
	gateway.wantAllCallsOnServer(t.Context(), "green")
	gateway.awaitBlockers()
}

func TestUnhealthyColorCountsAsHavingNoInstances(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	gateway := c.connect(2, serviceConfig(`"healthCheckConfig": {"serviceName": ""}`))
	gateway.awaitBlockers()
	if got := reportOf(green.testApp); got.InFlight.Green != 0 || got.Starts.Green != 0 {
		t.Errorf("the health check counts as a request: %d in flight, %d started", got.InFlight.Green, got.Starts.Green)
	}

	green.health.SetServingStatus("", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	gateway.awaitBlockers("stock/green has no ready connection")
	gateway.wantAllCallsOnServer(t.Context(), "blue")

	green.health.SetServingStatus("", grpc_health_v1.HealthCheckResponse_SERVING)
	c.publish(func(ch *sdk.Channel) { ch.WhenEmpty = sdk.Fail })
	gateway.awaitBlockers() // only a process that has converged refuses calls
	green.health.SetServingStatus("", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	gateway.awaitReady(1)
	_, err := gateway.UnaryCall(t.Context(), &pb.SimpleRequest{})
	if status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "no live green instance of service stock") {
		t.Errorf("with whenEmpty: fail: %v", err)
	}
}

func TestCallsWithoutAnInstanceFail(t *testing.T) {
	c := newCluster(t)
	for target, want := range map[string]string{
		stockTarget:                      `Nacos lists no instance of service stock.grpc in namespace "public" and group "DEFAULT_GROUP"`,
		"nacos://127.0.0.1:1/stock":      "want nacos:///RECORD",
		stockTarget + "?group=other":     `Nacos lists no instance of service stock.grpc in namespace "public" and group "other"`,
		stockTarget + "?namespace=other": `Nacos lists no instance of service stock.grpc in namespace "other" and group "DEFAULT_GROUP"`,
	} {
		_, err := c.dial(target).UnaryCall(t.Context(), &pb.SimpleRequest{})
		if status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want Unavailable with %q", target, err, want)
		}
	}
}

func TestOtherBalancerBlocksTheRelease(t *testing.T) {
	c := newCluster(t)
	c.serveBoth()
	gateway := c.dial(stockTarget, grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`))
	gateway.awaitBlockers("stock.grpc: the service config does not name the balancer bluegreen")
	gateway.call(t.Context())
}

func TestRetriesKeepTheirColorAndAreCounted(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	gateway := c.connect(2, serviceConfig(`"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 3,
		"initialBackoff": "0.001s", "maxBackoff": "0.001s", "backoffMultiplier": 1, "retryableStatusCodes": ["UNAVAILABLE"]}}]`))
	sdktest.Outcomes(t, gateway.Client(), channel)
	sdktest.Outcomes(t, green.Client(), channel)
	results := make(chan codes.Code, 5)
	for _, code := range []codes.Code{codes.Unavailable, codes.Unavailable, codes.OK, codes.NotFound, codes.Internal} {
		results <- code
	}
	green.onCall(func(context.Context) error { return status.Error(<-results, "as planned") })
	for _, want := range []codes.Code{codes.OK, codes.NotFound, codes.Internal} {
		if _, err := gateway.UnaryCall(t.Context(), &pb.SimpleRequest{}); status.Code(err) != want {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	// The two failed attempts of the first request count once, and the third one saves them.
	if got, want := sdktest.Outcomes(t, gateway.Client(), channel), "attempt stock green 2/4, entry green 1/3, saved stock green 1/1"; got != want {
		t.Errorf("the caller counted %q, want %q", got, want)
	}
	if got, want := sdktest.Outcomes(t, green.Client(), channel), "call "+unaryMethod+" green 2/4"; got != want {
		t.Errorf("the server counted %q, want %q", got, want)
	}
}

func TestTLS(t *testing.T) {
	c := newCluster(t)
	files := tlstest.New(t)
	c.serveBoth(grpc.Creds(credentials.NewTLS(files.Server(t, false))))
	ca, err := os.ReadFile(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	c.connect(2, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}))).wantAllCallsOnServer(t.Context(), "green")
}

func TestStreamStaysInFlightAfterItsRequestEnds(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	gateway := c.connect(2)
	ctx, trail := gateway.Tracer().Start(t.Context(), nil)
	trail.Open(gateway.Client().Activity())
	stream, err := gateway.FullDuplexCall(ctx)
	if err != nil {
		t.Fatal(err)
	}
	trail.Close()
	if reply, err := stream.Recv(); err != nil || string(reply.GetPayload().GetBody()) != "green "+trail.Text() {
		t.Fatalf("got %v, %v, want green with %s", reply, err, trail.Text())
	}
	inFlight := func() [2]int64 {
		return [2]int64{reportOf(gateway.testApp).InFlight.Green, reportOf(green.testApp).InFlight.Green}
	}
	if got := inFlight(); got != [2]int64{1, 1} {
		t.Errorf("in flight at caller and server: %v, want 1 each", got)
	}
	_ = stream.CloseSend()
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	eventually.True(t, "nothing is in flight", func() bool { return inFlight() == [2]int64{} })
}

func TestLanesAndVersions(t *testing.T) {
	c := newCluster(t)
	c.index.Settings.LaneHeader = "x-lane"
	c.index.Lanes = map[string]sdk.Lane{"try": {Services: []string{"stock"}}}
	c.publish(func(*sdk.Channel) {})
	c.serve(sdk.Identity{Color: sdk.Green, Version: "1"})
	c.serve(sdk.Identity{Color: sdk.Green, Version: "2"})
	c.serve(sdk.Identity{Lane: "try"}).onCall(func(ctx context.Context) error {
		if got := metadata.ValueFromIncomingContext(ctx, "x-lane"); !slices.Equal(got, []string{"try"}) {
			t.Errorf("lane header: %q", got)
		}
		return nil
	})
	gateway := c.connect(3)
	for _, version := range []string{"1", "2"} {
		c.publish(func(ch *sdk.Channel) {
			ch.Versions = &sdk.PerColor[map[string]string]{Green: map[string]string{"stock": version}}
		})
		gateway.wantAllCallsOnServer(t.Context(), "green"+version)
	}
	inLane, _ := gateway.Tracer().StartIn(t.Context(), "try", nil)
	gateway.wantAllCallsOnServer(inLane, "try")
}

func TestOtherRequestsAvoidLaneWithoutBaseline(t *testing.T) {
	c := newCluster(t)
	c.index.Lanes = map[string]sdk.Lane{"try": {Services: []string{"stock"}}}
	c.publish(func(*sdk.Channel) {})
	c.serve(sdk.Identity{Lane: "try"})
	gateway := c.connect(1)
	inLane, _ := gateway.Tracer().StartIn(t.Context(), "try", nil)
	gateway.wantAllCallsOnServer(inLane, "try")
	if reply, err := gateway.UnaryCall(t.Context(), &pb.SimpleRequest{}); err == nil || !strings.Contains(err.Error(), "runs only in lanes") {
		t.Errorf("a request outside the lane got %v, %v; want an error that names the lanes", reply, err)
	}
}

func TestCallsAvoidColorThatLacksTheInterface(t *testing.T) {
	c := newCluster(t)
	c.serve(sdk.Identity{Color: sdk.Blue})
	gateway := c.connect(1)
	gateway.awaitBlockers("stock/green")
	lack := func(name string) {
		c.publish(func(ch *sdk.Channel) { ch.Lacks = &sdk.PerColor[sdk.Lack]{Green: sdk.Lack{Interfaces: []string{name}}} })
	}
	lack("stock.grpc")
	gateway.awaitBlockers()

	c.serve(sdk.Identity{Color: sdk.Green})
	gateway.awaitReady(2)
	gateway.wantAllCallsOnServer(t.Context(), "green")
	lack(testService)
	gateway.wantAllCallsOnServer(t.Context(), "blue")

	// The rules also say this about old code that registers without this package.
	old := []*instance{{address: "b", class: classOf(sdk.Blue), hasAdapter: true}, {address: "g", class: classOf(sdk.Green)}}
	if got := newPicker(processOf(gateway), "stock.grpc", old, nil).instancesForMethod(unaryMethod).All(); len(got) != 2 {
		t.Errorf("%d instances are left, want also the one that reports no interfaces", len(got))
	}
}

func TestReportHasInventoryAndTimeout(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	gateway := c.connect(2, serviceConfig(`"methodConfig": [{"name": [{"service": "`+testService+`", "method": "UnaryCall"}], "timeout": "600s"}]`))
	timeouts := func() []struct{ ClientTimeout time.Duration } {
		report := gateway.Client().State()
		sections, err := sdk.ReadSections[struct{ ClientTimeout time.Duration }](&report, "rpc")
		if err != nil {
			t.Fatal(err)
		}
		return sections
	}
	short, cancel := context.WithTimeout(t.Context(), defaultTimeout)
	defer cancel()
	processOf(gateway).recordCall(short, "/grpc.health.v1.Health/Check")
	if got := timeouts(); len(got) != 0 {
		t.Errorf("after a call with the default timeout: %v, want no section", got)
	}
	gateway.call(t.Context())
	if got := timeouts(); len(got) != 1 || got[0].ClientTimeout != maxTimeout {
		t.Errorf("after a call with a long timeout: %v, want %v", got, maxTimeout)
	}

	report := gateway.Client().State()
	if got, want := reportedInventory(t, &report).References, []string{testService, "stock", "stock.grpc"}; !slices.Equal(got, want) {
		t.Errorf("references: %q, want %q", got, want)
	}
	report = green.Client().State()
	got := reportedInventory(t, &report).Interfaces
	if _, hasRecord := got["stock.grpc"]; len(got) != 2 || !hasRecord || !slices.Contains(got[testService], "UnaryCall") {
		t.Errorf("interfaces: %q, want the record and %s with its methods", got, testService)
	}
}

func TestServerWithoutTheSDKGetsBaggage(t *testing.T) {
	c := newCluster(t)
	plain, l := &server{grpc: grpc.NewServer()}, listen(t)
	pb.RegisterTestServiceServer(plain.grpc, plain)
	go func() { _ = plain.grpc.Serve(l) }()
	t.Cleanup(plain.grpc.Stop)
	received := make(chan []string, 1)
	plain.onCall(func(ctx context.Context) error {
		received <- metadata.ValueFromIncomingContext(ctx, baggageKey)
		return nil
	})
	gateway := c.dial("nacos:///plain")
	ctx, trail := gateway.Tracer().Start(t.Context(), nil)
	early := processOf(gateway).beginCall(ctx, "nacos:///plain", unaryMethod)
	defer early.route.End()
	n, err := libraryclient.Open("", gateway.config.ClientParam)
	if err == nil {
		defer n.Close()
		_, err = n.Client.RegisterInstance(vo.RegisterInstanceParam{
			ServiceName: "plain", Ip: "127.0.0.1", Port: uint64(l.Addr().(*net.TCPAddr).Port), Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	gateway.awaitReady(1)
	want := []string{"bluegreen=" + trail.Text()}
	gateway.call(ctx)
	if got := <-received; !slices.Equal(got, want) {
		t.Errorf("baggage: %q, want %q", got, want)
	}
	result, err := gateway.picker().Pick(balancer.PickInfo{Ctx: early, FullMethodName: unaryMethod})
	if got := result.Metadata.Get(baggageKey); err != nil || !slices.Equal(got, want) {
		t.Errorf("baggage of a call that began before the instance was listed: %q, %v, want %q", got, err, want)
	}
}

func TestMetadataOfACall(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	var received atomic.Pointer[metadata.MD]
	green.onCall(func(ctx context.Context) error {
		md, _ := metadata.FromIncomingContext(ctx)
		received.Store(&md)
		return nil
	})
	want := func(name, key string, values ...string) {
		t.Helper()
		if got := received.Load().Get(key); !slices.Equal(got, values) {
			t.Errorf("%s: %s is %q, want %q", name, key, got, values)
		}
	}
	var member string // what a propagator of OpenTelemetry would send
	gateway := c.connect(2, grpc.WithChainUnaryInterceptor(
		func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			member = tracing.FromBaggage(ctx)
			return invoke(ctx, method, req, reply, cc, opts...)
		}))
	ctx, trail := gateway.Tracer().Start(t.Context(), nil)
	text := trail.Text()

	gateway.call(ctx)
	want("call", tracing.Key, text)
	want("call", tracing.TargetKey, unaryMethod)
	want("call", baggageKey)

	stale := metadata.AppendToOutgoingContext(ctx, tracing.Key, "#1~checkout:b:1", tracing.TargetKey, "/other", baggageKey, "a=b,bluegreen=#1~checkout:b:1", "user", "7")
	gateway.call(stale)
	want("copied metadata", tracing.Key, text)
	want("copied metadata", tracing.TargetKey, unaryMethod)
	want("copied metadata", baggageKey, "a=b,bluegreen="+text)
	want("copied metadata", "user", "7")

	others, _ := baggage.Parse("a=b")
	if gateway.call(baggage.ContextWithBaggage(ctx, others)); member != text {
		t.Errorf("the baggage of the context has %q, want %q", member, text)
	}

	fixed := c.dial("passthrough:///" + green.address)
	fixed.call(ctx)
	want("fixed address", baggageKey, "bluegreen="+text)
	fixed.call(stale)
	want("fixed address", tracing.Key, text)
	want("fixed address", tracing.TargetKey)

	c.publish(func(ch *sdk.Channel) { ch.State = sdk.Idle })
	early, trail := gateway.Tracer().ReceiveDirect(t.Context(), "#1~other:b:1")
	c.publish(func(ch *sdk.Channel) { ch.State = sdk.Active })
	gateway.call(early)
	if got := lastValue(received.Load().Get(tracing.Key)); got != trail.Text() || !strings.Contains(got, "checkout:g") {
		t.Errorf("a request from before the release sent %q, want its late decision in %q", got, trail.Text())
	}
}

// reportedInventory returns the interfaces and references of all parts of a process.
func reportedInventory(t *testing.T, r *sdk.Report) inventory.Inventory {
	t.Helper()
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	if err != nil {
		t.Fatal(err)
	}
	all := inventory.Inventory{Interfaces: map[string][]string{}}
	for _, part := range parts {
		maps.Copy(all.Interfaces, part.Interfaces)
		all.References = append(all.References, part.References...)
	}
	return all
}
