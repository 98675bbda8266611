// Package endings tests that a gRPC server counts what its caller got, for each way in which a call can end. The
// adapter's tests run it for grpc-go, and examples/frameworks for Kratos and go-zero. The caller has no SDK.
// Packages rpc and tracing have such tables for dubbo-go and HTTP.
package endings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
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
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ending is a way in which a server ends a call.
type ending string

const (
	middlewareRefuses    ending = "middleware refuses"
	middlewareFails      ending = "middleware fails"
	middlewareFailsAfter ending = "middleware fails after the handler"
	middlewareRecovers   ending = "middleware recovers a panic"
	middlewareHidesError ending = "middleware hides an error"
	unknownMethod        ending = "the method is unknown"
	handlerAnswers       ending = "handler answers"
	handlerRejects       ending = "handler rejects"
	handlerFails         ending = "handler fails"
	handlerAnswersLate   ending = "handler answers late"
	handlerAnswersBadly  ending = "handler answers what protobuf cannot encode"
)

const (
	endingKey = "test-ending"
	channel   = "checkout"
	// notCounted is the count of a call that grpc-go hides from all interceptors.
	notCounted = ""
)

// rows says what the caller gets for each ending, and what the server counts.
var rows = []struct {
	ending      ending
	caller      codes.Code
	counted     string
	isUnaryOnly bool
	isOuter     bool // for a framework whose middleware runs before that of earlier versions
}{
	// Before the handler.
	{ending: middlewareRefuses, caller: codes.Unauthenticated, counted: "rejection: Unauthenticated", isOuter: true},
	{ending: middlewareFails, caller: codes.Internal, counted: "failure", isOuter: true},
	{ending: unknownMethod, caller: codes.Unimplemented, counted: notCounted, isUnaryOnly: true},
	// In the handler.
	{ending: handlerRejects, caller: codes.NotFound, counted: "rejection: NotFound"},
	{ending: handlerFails, caller: codes.Unknown, counted: "failure"},
	// After the handler.
	{ending: middlewareFailsAfter, caller: codes.Internal, counted: "failure", isOuter: true},
	{ending: middlewareHidesError, caller: codes.NotFound, counted: "rejection: NotFound", isOuter: true},
	{ending: middlewareRecovers, caller: codes.Internal, counted: "failure"},
	{ending: handlerAnswersBadly, caller: codes.Internal, counted: "answer: OK", isUnaryOnly: true}, // grpc-go encodes it after the last interceptor
	{ending: handlerAnswers, caller: codes.OK, counted: "answer: OK"},
}

func endingOf(ctx context.Context) ending {
	return ending(strings.Join(metadata.ValueFromIncomingContext(ctx, endingKey), ""))
}

// Middleware is the middleware of the application. The server must run it for calls and for streams.
func Middleware(ctx context.Context, next func() error) (err error) {
	failure := status.Error(codes.Internal, "the middleware is broken")
	switch endingOf(ctx) {
	case middlewareRefuses:
		return status.Error(codes.Unauthenticated, "log in")
	case middlewareFails:
		return failure
	case middlewareFailsAfter:
		_ = next()
		return failure
	case middlewareHidesError:
		_ = next()
		return status.Error(codes.NotFound, "no such item")
	case middlewareRecovers:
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
	lateAnswers atomic.Int64
}

func (s *service) handle(ctx context.Context) error {
	if tracing.FromContext(ctx) == nil {
		return status.Error(codes.DataLoss, "the handler has no decisions")
	}
	switch endingOf(ctx) {
	case handlerRejects:
		return status.Error(codes.NotFound, "no such item")
	case handlerFails, middlewareHidesError:
		return errors.New("the handler is broken")
	case middlewareRecovers:
		panic("the handler is broken") //nolint:forbidigo // the ending is this panic
	case handlerAnswersLate:
		s.lateAnswers.Add(1)
		<-ctx.Done()
	}
	return nil
}

// UnaryCall implements the service.
func (s *service) UnaryCall(ctx context.Context, _ *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	if endingOf(ctx) == handlerAnswersBadly {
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
	for _, row := range rows {
		for _, isStream := range []bool{false, true} {
			if isStream && row.isUnaryOnly {
				continue
			}
			name := fmt.Sprintf("%s (stream: %t)", row.ending, isStream)
			_, outerBefore := f.counts()
			if got := f.call(t.Context(), row.ending, isStream); got != row.caller {
				t.Errorf("%s: the caller got %s, want %s", name, got, row.caller)
			}
			if row.counted != notCounted {
				f.want[row.counted]++
			}
			eventually.NoError(t, name, func() error { return f.checkCounts(0) })
			if _, outer := f.counts(); (outer > outerBefore) != (row.isOuter && server.HasOuterMiddleware) {
				t.Errorf("%s: got an outer result %t, want the opposite", name, outer > outerBefore)
			}
		}
	}
	f.testLateAnswer()
}

// fixture is a server in a release, and its caller.
type fixture struct {
	t       *testing.T
	app     *bluegreen.App
	service service
	conn    *grpc.ClientConn
	want    map[string]int64
}

func start(t *testing.T, server Server) *fixture {
	t.Helper()
	rules := rulestest.Active(channel, "stock", sdk.Both(1), sdk.Both(sdk.Full))
	rules.Revision = 1
	source, err := sdk.NewMemorySource(rules)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t, want: map[string]int64{}}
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

func (f *fixture) call(ctx context.Context, e ending, isStream bool) codes.Code {
	ctx = metadata.AppendToOutgoingContext(ctx, endingKey, string(e))
	client := pb.NewTestServiceClient(f.conn)
	if e == unknownMethod {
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

// counts returns the results of the server, and how many of them are outer results. A panic is a failure.
func (f *fixture) counts() (all map[string]int64, outer int64) {
	all = map[string]int64{}
	for name, n := range sdktest.CountResults(sdktest.Totals(f.t, f.app.Client(), channel)) {
		name, isOuter := strings.CutPrefix(name, "outer ")
		all[strings.TrimSuffix(name, ": panic")] += n
		if isOuter {
			outer += n
		}
	}
	return all, outer
}

func (f *fixture) checkCounts(moreFailures int64) error {
	want := maps.Clone(f.want)
	want["failure"] += moreFailures
	maps.DeleteFunc(want, func(_ string, n int64) bool { return n == 0 })
	if got, _ := f.counts(); !maps.Equal(got, want) {
		return fmt.Errorf("the server counts %v, want %v", got, want)
	}
	return nil
}

// testLateAnswer lets the handler succeed after the caller's deadline. A call that times out before it reaches
// the handler shows nothing, so the caller then makes another one.
func (f *fixture) testLateAnswer() {
	for f.service.lateAnswers.Load() == 0 {
		ctx, cancel := context.WithTimeout(f.t.Context(), 50*time.Millisecond)
		f.call(ctx, handlerAnswersLate, false)
		cancel()
	}
	eventually.NoError(f.t, string(handlerAnswersLate), func() error { return f.checkCounts(f.service.lateAnswers.Load()) })
}
