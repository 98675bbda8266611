package bggrpc

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func passCall(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	return next(ctx, request)
}

func TestReportNamesOuterInterceptorsAndCallsToAColorThatIsOut(t *testing.T) {
	c := newCluster(t)
	id := sdk.Identity{Service: "stock", Color: sdk.Blue}
	outer, inner := c.serve(id, grpc.UnaryInterceptor(passCall)), c.serve(id, grpc.ChainUnaryInterceptor(passCall))
	c.publish(func(ch *sdk.Channel) { ch.Share.Blue, ch.Stage.Blue = 0, sdk.Out })
	for s, want := range map[*server][]string{outer: {"bggrpc.passCall"}, inner: nil} {
		if _, err := pb.NewTestServiceClient(c.dialWithoutSDK(s)).UnaryCall(t.Context(), &pb.SimpleRequest{}); err != nil {
			t.Fatal(err)
		}
		report := s.Client().State()
		sections, _ := sdk.ReadSections[census.Census](&report, census.Section)
		if got := sections[0].Facts[census.Interceptors]; !slices.Equal(got, want) {
			t.Errorf("got the interceptors %q, want %q", got, want)
		}
		got, _ := sdk.ReadSections[healthcheck.Arrival](&report, healthcheck.ArrivalSection)
		if want := []healthcheck.Arrival{{Request: pb.TestService_UnaryCall_FullMethodName, Sender: "127.0.0.1", IsRPC: true}}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
