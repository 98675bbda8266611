package bggrpc

import (
	"context"
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const namedTarget = "passthrough:///api.shop.svc:80"

// serveByName starts both colours. The Service api leads to blue. dials counts the connections to api-green.
func (c *cluster) serveByName(clusterIP string, dials *atomic.Int64) (blue *server, dialer grpc.DialOption) {
	c.publish(func(ch *sdk.Channel) {
		ch.DNS = []sdk.DNSName{{Name: "api", Namespace: "shop", Service: "stock", IP: clusterIP, Ports: []int{80}}}
	})
	blue, green := c.serveBoth()
	return blue, grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) {
		if strings.HasPrefix(address, "api-green.shop.svc:") {
			dials.Add(1)
			return net.Dial("tcp", green.address)
		}
		return net.Dial("tcp", blue.address)
	})
}

func TestCallsByDNSNameKeepTheirColor(t *testing.T) {
	for name, clusterIP := range map[string]string{"cluster IP": "10.96.0.7", "headless": ""} {
		t.Run(name, func(t *testing.T) {
			c, dials := newCluster(t), new(atomic.Int64)
			blue, dialer := c.serveByName(clusterIP, dials)
			c.publish(func(ch *sdk.Channel) { ch.State = sdk.Idle })
			gateway := c.dial(namedTarget, dialer)
			gateway.wantAllCallsOnServer(t.Context(), "blue")
			c.publish(func(ch *sdk.Channel) { ch.State = sdk.Active })
			gateway.wantAllCallsOnServer(t.Context(), "green")
			c.publish(func(ch *sdk.Channel) { ch.Share.Blue = 3 })
			for _, color := range []string{"green", "blue"} {
				ctx, _ := gateway.Tracer().Receive(t.Context(), "#1~checkout:"+color[:1]+":1", true)
				gateway.wantAllCallsOnServer(ctx, color)
			}
			eventually.True(t, "a new share has renewed the connection", func() bool { return clusterIP == "" || dials.Load() > 1 })
			gateway.awaitBlockers()
			if got := blue.Client().State().Sections[kubedns.UnroutedSection]; got != nil {
				t.Errorf("the server reports the caller: %s", got)
			}
			blue.grpc.Stop()
			gateway.awaitBlockers("stock/blue has no ready connection")
			gateway.wantAllCallsOnServer(t.Context(), "green")
		})
	}
}

func TestCallerByDNSNameWithOtherBalancerIsNamed(t *testing.T) {
	c := newCluster(t)
	blue, dialer := c.serveByName("10.96.0.7", new(atomic.Int64))
	gateway := c.dial(namedTarget, dialer, grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`))
	gateway.wantAllCallsOnServer(t.Context(), "blue")
	gateway.awaitBlockers("api.shop.svc: the service config does not name the balancer bluegreen")
	if got, _ := sdk.ReadSections[kubedns.Unrouted](new(blue.Client().State()), kubedns.UnroutedSection); len(got) != 1 || got[0].Name != "api" {
		t.Errorf("got the report %+v, want the Service api", got)
	}
}

// connWithOtherBalancer accepts addresses, and never makes a picker of this package.
type connWithOtherBalancer struct{ resolver.ClientConn }

func (connWithOtherBalancer) UpdateState(resolver.State) error { return nil }

// slowBuilder returns when the process has finished all checks that were triggered so far.
type slowBuilder struct{ resolver.Builder }

func (b slowBuilder) Build(target resolver.Target, conn resolver.ClientConn, opts resolver.BuildOptions) (resolver.Resolver, error) {
	defer synctest.Wait()
	return b.Builder.Build(target, conn, opts)
}

func TestOtherBalancerBlocksWithoutDelay(t *testing.T) {
	for name, isLate := range map[string]bool{"the address is known": false, "the lookup ends later": true} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { checkOtherBalancerBlocks(t, isLate) }) })
	}
}

func checkOtherBalancerBlocks(t *testing.T, isLookupLate bool) {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channel, Revision: 1, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
		DNS: []sdk.DNSName{{Name: "api", Namespace: "shop", Service: "stock", IP: "10.96.0.7", Ports: []int{80}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	app, err := bluegreen.Start("gateway", bluegreen.WithSource(source))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = app.Stop() }()
	if synctest.Wait(); !app.Client().Converged(channel) {
		t.Fatal("the process has not converged without a connection")
	}

	dns, found := manual.NewBuilderWithScheme("dns"), resolver.State{Addresses: []resolver.Address{{Addr: "10.96.0.7:80"}}}
	if !isLookupLate {
		dns.InitialState(found)
	}
	target := resolver.Target{URL: url.URL{Path: "/api.shop.svc:80"}}
	r, err := dnsBuilder{slowBuilder{dns}, processOf(app)}.Build(target, connWithOtherBalancer{}, resolver.BuildOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if synctest.Wait(); isLookupLate {
		dns.UpdateState(found)
	}
	if synctest.Wait(); app.Client().Converged(channel) {
		t.Error("the process counts as converged, although its connection ignores the colours")
	}
}

func TestPlainCallerReconnectsWhileTheOtherColorHasAShare(t *testing.T) {
	t.Run("blue has no share", func(t *testing.T) { checkPlainCallerLeavesBlue(t, 0) })
	t.Run("both have a share", func(t *testing.T) { checkPlainCallerLeavesBlue(t, 1) })
}

func checkPlainCallerLeavesBlue(t *testing.T, blueShare int) {
	c := newCluster(t)
	c.publish(func(ch *sdk.Channel) { ch.Share.Blue = blueShare })
	c.publish(func(ch *sdk.Channel) { ch.DNS = []sdk.DNSName{{Name: "api", Namespace: "shop", Service: "stock"}} })
	blue, green := c.serveBoth()
	var selected atomic.Pointer[server]
	selected.Store(blue)
	conn, err := grpc.NewClient(namedTarget, plaintext, grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
		return net.Dial("tcp", selected.Swap(green).address)
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	plain := &caller{nil, pb.NewTestServiceClient(conn), t}
	if got := plain.call(t.Context()); got != "blue" {
		t.Fatalf("the first call went to %s, want blue", got)
	}
	eventually.True(t, "the caller has moved to green without a failed call", func() bool { return plain.call(t.Context()) == "green" })
}
