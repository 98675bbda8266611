package bggrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestCallersWithoutTheSDK(t *testing.T) {
	c := newCluster(t)
	c.publish(func(ch *sdk.Channel) {
		ch.Services, ch.Share = []string{"order"}, sdk.PerColor[int]{Blue: 1, Green: 99}
		ch.Attributes = []string{"user", ":path", ":ip"}
		ch.Entry = []sdk.EntryRule{{Name: "testers", Color: sdk.Blue, When: []condition.Condition{
			{Attribute: "user", In: []string{"7"}}, {Attribute: ":path", In: []string{unaryMethod}}, {Attribute: ":ip", In: []string{"127.0.0.1"}},
		}}}
	})
	s := c.serve(sdk.Identity{})
	decisions := make(chan sdk.Decision, 1)
	s.onCall(func(ctx context.Context) error {
		d, _ := sdk.Find(tracing.FromContext(ctx).Decisions(), channel)
		decisions <- d
		return nil
	})
	plain := pb.NewTestServiceClient(c.dialWithoutSDK(s))
	for _, md := range []metadata.MD{
		metadata.Pairs("user", "7"),
		metadata.Pairs(tracing.Key, "#1~checkout:b:2"),
		metadata.Pairs(baggageKey, "not valid,bluegreen=%231~checkout:b:2,bluegreenish=1"),
	} {
		for range 3 {
			if _, err := plain.UnaryCall(metadata.NewOutgoingContext(t.Context(), md), &pb.SimpleRequest{}); err != nil {
				t.Fatal(err)
			}
			if d := <-decisions; d.Color != sdk.Blue {
				t.Errorf("with %q, the decision is %+v, want blue", map[string][]string(md), d)
			}
		}
	}
}

func TestForwardedCallCountsAsCallerWithoutSDK(t *testing.T) {
	c := newCluster(t)
	_, green := c.serveBoth()
	c.publish(func(*sdk.Channel) {}) // revision 1 would mean that there was no such call
	c.connect(2).call(t.Context())
	if got := reportOf(green.testApp).Undecided; got != 1 {
		t.Errorf("after a direct call, Undecided is %d, want 1", got)
	}
	forwarded := metadata.AppendToOutgoingContext(t.Context(), tracing.Key, "#1~checkout:g:2", tracing.TargetKey, "/shop.Order/Place")
	if _, err := pb.NewTestServiceClient(c.dialWithoutSDK(green)).UnaryCall(forwarded, &pb.SimpleRequest{}); err != nil {
		t.Fatal(err)
	}
	if got := reportOf(green.testApp).Undecided; got != 2 {
		t.Errorf("after a forwarded call, Undecided is %d, want the revision 2", got)
	}
}

func TestStreamFromBeforeTheReleaseIsInFlight(t *testing.T) {
	c := newCluster(t)
	c.publish(func(ch *sdk.Channel) { ch.State = sdk.Idle })
	green := c.serve(sdk.Identity{Color: sdk.Green})
	stream, err := c.connect(1).FullDuplexCall(t.Context())
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		t.Fatal(err)
	}
	c.publish(func(ch *sdk.Channel) {
		ch.State, ch.Share, ch.Stage.Green = sdk.Active, sdk.PerColor[int]{Blue: 1}, sdk.Registered
	})
	if got := reportOf(green.testApp); got.InFlight.Green != 1 || !slices.Equal(got.Tasks, []string{pb.TestService_FullDuplexCall_FullMethodName}) {
		t.Errorf("%d in flight, tasks %q; want the stream", got.InFlight.Green, got.Tasks)
	}
	_ = stream.CloseSend()
	eventually.True(t, "the stream has ended", func() bool { return reportOf(green.testApp).InFlight.Green == 0 })
}

func TestStopDeregistersAndThenFinishesCalls(t *testing.T) {
	c := newCluster(t)
	s, l := c.newServer(sdk.Identity{Color: sdk.Green}), listen(t)
	served := make(chan error, 1)
	go func() { served <- Serve(s, s.grpc, l, As(registry.Record{Group: "shop", Name: "stock"})) }()
	gateway := c.dial("nacos:///stock?group=shop")
	gateway.awaitReady(1)
	began, finish, replied := make(chan bool), make(chan bool), make(chan error, 1)
	s.onCall(func(context.Context) error { began <- true; <-finish; return nil })
	go func() {
		_, err := gateway.UnaryCall(t.Context(), &pb.SimpleRequest{})
		replied <- err
	}()
	eventually.Received(t, "the call begins", began)

	go func() { _ = s.Stop() }() // Serve returns the same error
	eventually.True(t, "the server stops listening", func() bool {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err == nil {
			_ = conn.Close()
		}
		return err != nil
	})
	if left := c.nacos.Instances("shop", "stock"); len(left) != 0 {
		t.Errorf("the server stopped listening while Nacos lists %v", left)
	}
	close(finish)
	if err := errors.Join(eventually.Received(t, "the reply", replied), eventually.Received(t, "Serve returns", served)); err != nil {
		t.Error(err)
	}
}

func TestIsServerError(t *testing.T) {
	for err, want := range map[error]bool{
		nil: false, status.Error(codes.InvalidArgument, ""): false, fmt.Errorf("query: %w", context.Canceled): false,
		errors.New("broken"): true, context.DeadlineExceeded: true, status.Error(codes.Unimplemented, ""): true,
	} {
		if got := isServerError(err); got != want {
			t.Errorf("isFailure(%v) = %t", err, got)
		}
	}
}

// grpc.UnaryInterceptor runs before all chained interceptors, like the middleware of Kratos.
func TestCallsOfOuterInterceptorsKeepTheColor(t *testing.T) {
	c := newCluster(t)
	c.publish(func(ch *sdk.Channel) { ch.Services, ch.Share = []string{"order"}, sdk.Both(1) })
	sent := make(chan string, 3)
	callOrder := func(ctx context.Context, s *server) {
		call := processOf(s).beginCall(ctx, "nacos:///order.grpc", unaryMethod)
		sent <- call.encodedDecisions
		call.route.End()
	}
	s := c.serve(sdk.Identity{}, grpc.UnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if metadata.ValueFromIncomingContext(ctx, "before") != nil {
			callOrder(ctx, info.Server.(*server))
		}
		defer callOrder(ctx, info.Server.(*server))
		return next(ctx, req)
	}))
	s.onCall(func(ctx context.Context) error {
		if callOrder(ctx, s); tracing.FromContext(ctx).Ended() {
			return errors.New("a call has ended its request")
		}
		return nil
	})
	plain := pb.NewTestServiceClient(c.dialWithoutSDK(s))
	for _, pairs := range [][]string{{}, {"before", "1"}, {tracing.Key, "#1~checkout:g:2"}, {tracing.Key, "#1~checkout:g:2", "before", "1"}} {
		if _, err := plain.UnaryCall(metadata.AppendToOutgoingContext(t.Context(), pairs...), &pb.SimpleRequest{}); err != nil {
			t.Fatal(err)
		}
		for first := <-sent; len(sent) > 0; {
			if got := <-sent; got != first {
				t.Errorf("%q: one request sent %s and %s", pairs, first, got)
			}
		}
	}
	eventually.True(t, "the requests are forgotten", func() bool {
		for range processOf(s).sharedRequests.Range {
			return false
		}
		return true
	})
}
