package bggrpc

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	channel     = "checkout"
	stockTarget = "nacos:///stock.grpc"
)

var plaintext = grpc.WithTransportCredentials(insecure.NewCredentials())

// cluster contains a registry, the rules, and the processes of a test.
type cluster struct {
	t      *testing.T
	nacos  *devstack.Server
	source *sdk.MemorySource
	index  sdk.Index
	rules  *sdk.Channel
	apps   []*testApp
}

// testApp is a process with its rules in memory and its registry in Nacos.
type testApp struct {
	*bluegreen.App
	config nacos.Config
}

func (a *testApp) OnNacos(f func(nacos.Config) error) {
	go func() {
		if err := f(a.config); err != nil {
			panic(err)
		}
	}()
}

// newCluster starts a cluster in which stock is in a release, with all requests on green.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	t.Parallel()
	return newSerialCluster(t)
}

func newSerialCluster(t *testing.T) *cluster {
	t.Helper()
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, nacos: devstack.RunT(t), source: source}
	c.index = sdk.Index{APIVersion: sdk.APIVersion, Settings: sdk.Settings{JitterMax: new(sdk.Duration)}}
	c.rules = &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channel, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	c.publish(func(*sdk.Channel) {})
	t.Cleanup(func() {
		var wg sync.WaitGroup
		for _, app := range c.apps {
			wg.Go(func() {
				if err := app.Stop(); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
	})
	return c
}

// publish changes the rules, and waits until all processes have them.
func (c *cluster) publish(change func(*sdk.Channel)) {
	c.t.Helper()
	change(c.rules)
	c.rules.Revision++
	c.rules.Requires = c.rules.Needs()
	if err := c.rules.Validate(); err != nil {
		c.t.Fatal(err)
	}
	c.index.Revision, c.index.Channels = c.rules.Revision, map[string]int64{channel: c.rules.Revision}
	c.putDocument(catalog.Index, &c.index)
	c.putDocument(sdk.ChannelDataID(channel), c.rules)
	for _, app := range c.apps {
		c.awaitRules(app)
	}
}

func (c *cluster) putDocument(id string, d interface{ Document() (string, error) }) {
	c.t.Helper()
	text, err := d.Document()
	if err != nil {
		c.t.Fatal(err)
	}
	c.source.Put(id, text)
}

func (c *cluster) awaitRules(app *testApp) {
	c.t.Helper()
	eventually.True(c.t, "the process has the rules", func() bool {
		rules := app.Client().Rules()
		return rules.Channel(channel) != nil && rules.Channel(channel).Revision == c.rules.Revision && rules.LaneHeader() == c.index.Settings.LaneHeader
	})
}

func (c *cluster) start(id sdk.Identity) *testApp {
	c.t.Helper()
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithSource(c.source),
		bluegreen.WithClient(sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		c.t.Fatal(err)
	}
	a := &testApp{app, nacos.Config{Address: c.nacos.Addr()}}
	c.apps = append(c.apps, a)
	c.awaitRules(a)
	return a
}

// server is a process of stock. It answers with its name.
type server struct {
	pb.UnimplementedTestServiceServer
	*testApp
	name    string
	address string
	grpc    *grpc.Server
	health  *health.Server
	handler atomic.Pointer[func(context.Context) error] // runs in each call; nil: nothing
}

func (s *server) onCall(f func(context.Context) error) { s.handler.Store(&f) }

func (s *server) UnaryCall(ctx context.Context, _ *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	if f := s.handler.Load(); f != nil {
		if err := (*f)(ctx); err != nil {
			return nil, err
		}
	}
	return &pb.SimpleResponse{ServerId: s.name}, nil
}

// FullDuplexCall sends the decisions of its request, and ends when the caller has nothing more to send.
func (s *server) FullDuplexCall(stream pb.TestService_FullDuplexCallServer) error {
	text := s.name + " " + tracing.FromContext(stream.Context()).Text()
	if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: &pb.Payload{Body: []byte(text)}}); err != nil {
		return err
	}
	_, _ = stream.Recv()
	return nil
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// newServer creates a server that neither serves nor is registered.
func (c *cluster) newServer(id sdk.Identity, opts ...grpc.ServerOption) *server {
	c.t.Helper()
	id.Service = "stock"
	s := &server{testApp: c.start(id), name: cmp.Or(id.Lane, id.Color.String()+id.Version), health: health.NewServer()}
	s.grpc = grpc.NewServer(ServerOptions(s, opts...)...)
	pb.RegisterTestServiceServer(s.grpc, s)
	grpc_health_v1.RegisterHealthServer(s.grpc, s.health)
	return s
}

func (c *cluster) serve(id sdk.Identity, opts ...grpc.ServerOption) *server {
	c.t.Helper()
	s, l := c.newServer(id, opts...), listen(c.t)
	s.address = l.Addr().String()
	go func() { _ = Serve(s, s.grpc, l) }() // the cleanup gets the same error from Stop
	return s
}

func (c *cluster) serveBoth(opts ...grpc.ServerOption) (blue, green *server) {
	c.t.Helper()
	return c.serve(sdk.Identity{Color: sdk.Blue}, opts...), c.serve(sdk.Identity{Color: sdk.Green}, opts...)
}

// caller is a process outside the channel with a connection to stock.
type caller struct {
	*testApp
	pb.TestServiceClient
	t *testing.T
}

func (c *cluster) dial(target string, opts ...grpc.DialOption) *caller {
	c.t.Helper()
	app := c.start(sdk.Identity{Service: "gateway"})
	conn, err := NewClient(app, target, append([]grpc.DialOption{plaintext}, opts...)...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = conn.Close() })
	return &caller{app, pb.NewTestServiceClient(conn), c.t}
}

// connect returns a caller with n ready connections.
func (c *cluster) connect(n int, opts ...grpc.DialOption) *caller {
	c.t.Helper()
	gateway := c.dial(stockTarget, opts...)
	gateway.awaitReady(n)
	return gateway
}

// dialWithoutSDK returns a caller without the SDK.
func (c *cluster) dialWithoutSDK(s *server) *grpc.ClientConn {
	c.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+s.address, plaintext)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (c *caller) picker() *picker {
	for _, r := range processOf(c).activeResolvers() {
		return r.picker.Load()
	}
	return nil
}

func (c *caller) awaitReady(n int) {
	c.t.Helper()
	eventually.True(c.t, fmt.Sprint(n, " connections are ready"), func() bool {
		p := c.picker()
		return p != nil && len(newReadyEndpoints(p.liveEndpoints.All()).endpoints) == n
	})
}

func (c *caller) awaitBlockers(want ...string) {
	c.t.Helper()
	eventually.NoError(c.t, "the report has the blockers", func() error {
		if got := reportOf(c.testApp); !slices.Equal(message.Strings(got.Blind), want) || c.Client().Converged(channel) != (len(want) == 0) {
			return fmt.Errorf("got %q, want %q", got.Blind, want)
		}
		return nil
	})
}

func (c *caller) call(ctx context.Context) string {
	c.t.Helper()
	reply, err := c.UnaryCall(ctx, &pb.SimpleRequest{})
	if err != nil {
		c.t.Fatal(err)
	}
	return reply.GetServerId()
}

// wantAllCallsOnServer fails unless 30 calls go to the server with the name.
func (c *caller) wantAllCallsOnServer(ctx context.Context, name string) {
	c.t.Helper()
	for range 30 {
		if got := c.call(ctx); got != name {
			c.t.Fatalf("a call went to %s, want %s", got, name)
		}
	}
}

func reportOf(app *testApp) sdk.ChannelReport {
	report := app.Client().State()
	of, _ := report.Of(channel)
	return of
}
