// Package grpcendings runs the table of package endings for a gRPC server of any framework.
package grpcendings

import (
	"context"
	"errors"
	"io"
	"log/slog"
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
	"github.com/bluegreen-go/bluegreen/internal/test/endings"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	endingKey = "test-ending"
	channel   = "checkout"
)

func endingOf(ctx context.Context) endings.Ending {
	return endings.Ending(strings.Join(metadata.ValueFromIncomingContext(ctx, endingKey), ""))
}

// Middleware is the middleware of the application. The server must run it for calls and for streams.
func Middleware(ctx context.Context, next func() error) (err error) {
	failure := status.Error(codes.Internal, "the middleware is broken")
	switch endingOf(ctx) {
	case endings.MiddlewareRefuses:
		return status.Error(codes.Unauthenticated, "log in")
	case endings.MiddlewareFails:
		return failure
	case endings.MiddlewareFailsAfter:
		_ = next()
		return failure
	case endings.MiddlewareHidesError:
		_ = next()
		return status.Error(codes.NotFound, "no such item")
	case endings.MiddlewareRecovers:
		defer func() {
			_ = recover()
			err = failure
		}()
	}
	return next()
}

// UnaryInterceptor runs [Middleware].
func UnaryInterceptor(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (reply any, err error) {
	err = Middleware(ctx, func() (err error) {
		reply, err = handler(ctx, req)
		return err
	})
	return reply, err
}

// StreamInterceptor runs [Middleware].
func StreamInterceptor(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	return Middleware(stream.Context(), func() error { return handler(srv, stream) })
}

type service struct {
	pb.UnimplementedTestServiceServer
	lateAnswers  atomic.Int64
	callerGaveUp chan struct{}
}

func (s *service) handle(ctx context.Context) error {
	if tracing.FromContext(ctx) == nil {
		return status.Error(codes.DataLoss, "the handler has no decisions")
	}
	switch endingOf(ctx) {
	case endings.HandlerRejects:
		return status.Error(codes.NotFound, "no such item")
	case endings.HandlerFails, endings.MiddlewareHidesError:
		return errors.New("the handler is broken")
	case endings.MiddlewareRecovers:
		panic("the handler is broken") //nolint:forbidigo // the ending is this panic
	case endings.HandlerAnswersLate:
		s.lateAnswers.Add(1)
		<-ctx.Done()
		<-s.callerGaveUp // its timer may be later than that of the server
	}
	return nil
}

// UnaryCall implements the service.
func (s *service) UnaryCall(ctx context.Context, _ *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	if endingOf(ctx) == endings.HandlerAnswersBadly {
		return &pb.SimpleResponse{ServerId: "\xff"}, nil
	}
	return &pb.SimpleResponse{}, s.handle(ctx)
}

// FullDuplexCall implements the service.
func (s *service) FullDuplexCall(stream pb.TestService_FullDuplexCallServer) error {
	return s.handle(stream.Context())
}

// Server is a gRPC server of one framework.
type Server struct {
	// Start serves until the test ends, and returns the address.
	Start func(*bluegreen.App, pb.TestServiceServer) (address string)
	// HasOuterMiddleware means that the server uses bggrpc.OuterServerOptions.
	HasOuterMiddleware bool
}

// Run makes a call and opens a stream for each ending.
func Run(t *testing.T, server Server) {
	f := start(t, server)
	kinds := []endings.Kind{endings.GRPC, endings.GRPCStream}
	if server.HasOuterMiddleware {
		kinds = []endings.Kind{endings.Kratos, endings.KratosStream}
	}
	endings.Run(t, endings.Provider{Kinds: kinds, Counts: f.counts, Call: func(c endings.Case) string {
		if c.Ending == endings.HandlerAnswersLate {
			return f.callLate().String()
		}
		return f.call(t.Context(), c.Ending, c.Kind == kinds[1]).String()
	}})
}

// fixture is a server in a release, and its caller.
type fixture struct {
	t       *testing.T
	app     *bluegreen.App
	service service
	conn    *grpc.ClientConn
}

func start(t *testing.T, server Server) *fixture {
	t.Helper()
	rules := rulestest.Active(channel, "stock", sdk.Both(1), sdk.Both(sdk.Full))
	rules.Revision = 1
	source, err := sdk.NewMemorySource(rules)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t}
	f.service.callerGaveUp = make(chan struct{})
	f.app, err = bluegreen.Start("stock", bluegreen.WithIdentity(sdk.Identity{Service: "stock", Color: sdk.Blue}), bluegreen.WithSource(source),
		bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.app.Stop() })
	eventually.True(t, "the server has the rules", func() bool { return f.app.Client().Rules().AnyActive() })
	f.counts() // begins the counting
	f.conn, err = grpc.NewClient("passthrough:///"+server.Start(f.app, &f.service),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.conn.Close() })
	return f
}

func (f *fixture) call(ctx context.Context, e endings.Ending, isStream bool) codes.Code {
	ctx = metadata.AppendToOutgoingContext(ctx, endingKey, string(e))
	client := pb.NewTestServiceClient(f.conn)
	if e == endings.UnknownMethod {
		return status.Code(f.conn.Invoke(ctx, "/shop.Stock/Unknown", &pb.Empty{}, &pb.Empty{}))
	}
	if !isStream {
		_, err := client.UnaryCall(ctx, &pb.SimpleRequest{})
		return status.Code(err)
	}
	stream, err := client.FullDuplexCall(ctx)
	if err == nil {
		_, err = stream.Recv()
	}
	if errors.Is(err, io.EOF) {
		return codes.OK
	}
	return status.Code(err)
}

// counts returns the results of the server. All calls of [fixture.callLate] count as one.
func (f *fixture) counts() map[string]int64 {
	counts := sdktest.CountResults(sdktest.Totals(f.t, f.app.Client(), channel))
	if repeated := f.service.lateAnswers.Load() - 1; repeated > 0 {
		counts["outer failure"] -= repeated
	}
	return counts
}

// callLate lets the handler succeed after the caller's deadline. A call that times out before it reaches
// the handler shows nothing, so the caller then makes another one.
func (f *fixture) callLate() (code codes.Code) {
	for f.service.lateAnswers.Load() == 0 {
		ctx, cancel := context.WithTimeout(f.t.Context(), 50*time.Millisecond)
		code = f.call(ctx, endings.HandlerAnswersLate, false)
		cancel()
	}
	close(f.service.callerGaveUp)
	return code
}
