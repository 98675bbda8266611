package differential

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

type protocol struct{ isHTTP2, hasTLS bool }

var protocols = map[string]protocol{"http1": {}, "http1 with TLS": {hasTLS: true}, "http2": {isHTTP2: true}, "http2 with TLS": {true, true}}

func (p protocol) allowed() *http.Protocols {
	all := new(http.Protocols)
	all.SetHTTP1(!p.isHTTP2)
	all.SetHTTP2(p.isHTTP2)
	all.SetUnencryptedHTTP2(p.isHTTP2)
	return all
}

// newTransport returns a transport that reaches the address under any name.
func (p protocol) newTransport(address string) *http.Transport {
	return &http.Transport{
		Protocols: p.allowed(), ExpectContinueTimeout: time.Hour, DisableCompression: true,
		TLSClientConfig: &tls.Config{ServerName: "web", InsecureSkipVerify: true},
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}
}

// setup is one way from a client to the handler.
type setup struct {
	name, address string
	wrapTransport func(http.RoundTripper, ...tracing.TransportOption) http.RoundTripper // nil: the plain one
	caller        *tracing.Tracer
}

const throughHop = "through the hop"

// cluster has the servers of all setups. Blue gets all requests of a release.
type cluster struct {
	t *testing.T
	protocol
	handler http.Handler
	// observe is the outermost handler of each server that runs handler.
	observe func(http.Handler) http.Handler

	links     []*hop.Link
	tracers   []*tracing.Tracer
	openConns atomic.Int32
}

func newChannel(state sdk.State) *sdk.Channel {
	ch := rulestest.Active("shop", "web", sdk.PerColor[int]{Blue: 1}, sdk.Both(sdk.Full))
	if ch.Revision, ch.State = 1, state; state == sdk.Idle {
		ch.Share = sdk.Both(1)
	}
	return ch
}

var quiet = []sdk.Option{sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))}

func (c *cluster) newTracer(service string, color sdk.Color, state sdk.State) *tracing.Tracer {
	client := must(sdk.NewClient(sdk.Identity{Service: service, Color: color}, must(sdk.NewMemorySource(newChannel(state))), quiet...))
	c.t.Cleanup(func() { _ = client.Shutdown(context.Background()) })
	c.tracers = append(c.tracers, must(tracing.New(client), client.WaitLoaded(c.t.Context())))
	return c.tracers[len(c.tracers)-1]
}

func (c *cluster) startServer(newHandler func(*http.Server) http.Handler) string {
	s := httptest.NewUnstartedServer(nil)
	s.Config.Protocols, s.Config.ReadTimeout, s.Config.WriteTimeout = c.allowed(), time.Hour, time.Hour
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		c.openConns.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateHijacked: -1, http.StateClosed: -1}[state])
	}
	start := s.Start
	if c.hasTLS {
		s.Config.TLSConfig, s.EnableHTTP2, start = new(tls.Config), c.isHTTP2, s.StartTLS
	}
	s.Config.Handler = newHandler(s.Config)
	s.TLS, s.Config.TLSConfig = s.Config.TLSConfig, nil
	start()
	c.t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func (c *cluster) startEntry(color sdk.Color, state sdk.State, peers ...hop.Peer) (self hop.Peer) {
	self.Address = c.startServer(func(s *http.Server) http.Handler {
		link := must(hop.NewLink(s))
		c.links, self.Secret = append(c.links, link), link.Secret
		middleware := c.newTracer("web", color, state).Middleware(tracing.WithVisitorCookie(http.Cookie{}), tracing.WithPeers(&hop.Config{
			Link: link, IsEntry: true, Assets: []string{"/assets/"}, Balanced: context.Background, Peers: func() []hop.Peer { return peers },
		}))
		if peers != nil {
			return middleware(http.NotFoundHandler())
		}
		return c.observe(middleware(c.handler))
	})
	return self
}

// startServers returns the setups of servers. The first one has no SDK, and the last one has the hop.
func (c *cluster) startServers() []setup {
	blue, gateway := c.startEntry(sdk.Blue, sdk.Active), c.newTracer("gateway", sdk.Neutral, sdk.Active)
	return []setup{
		{name: "plain", address: c.startServer(func(*http.Server) http.Handler { return c.observe(c.handler) })},
		{name: "between releases", address: c.startEntry(sdk.Blue, sdk.Idle).Address},
		{name: "in a release", address: blue.Address},
		{name: "outside the channel", address: c.startServer(func(*http.Server) http.Handler { return c.observe(gateway.Middleware()(c.handler)) })},
		{name: throughHop, address: c.startEntry(sdk.Green, sdk.Active, blue).Address},
	}
}

// startCallers returns the setups of transports that call a plain server.
func (c *cluster) startCallers(address string) (all []setup) {
	for _, state := range []sdk.State{sdk.Idle, sdk.Active} {
		tracer := c.newTracer("gateway", sdk.Neutral, state)
		service := must(pick.OpenFunc(tracer, "web", func(deliver func([]model.Instance)) error {
			deliver([]model.Instance{{Ip: "127.0.0.1", Port: 1, Enable: true, Healthy: true, Metadata: map[string]string{registry.KeyColor: "blue"}}})
			return nil
		}))
		all = append(all, setup{"transport, " + string(state), address, tracer.Transport, tracer}, setup{"discovery, " + string(state), address, service.Transport, tracer})
	}
	return all
}

// watchLeftovers returns a function that checks what the exchanges have left, while the servers still run.
func (c *cluster) watchLeftovers() func() {
	before := goleak.IgnoreCurrent()
	return func() {
		eventually.True(c.t, "all connections are closed", func() bool {
			for _, link := range c.links {
				link.Reset()
			}
			return c.openConns.Load() == 0
		})
		leakcheck.VerifyNone(c.t, before)
		for _, tracer := range c.tracers {
			if n := tracer.Client().Activity().Counter("shop").InFlight(sdk.Blue); n != 0 {
				c.t.Errorf("%s: got %d requests in flight, want none", tracer.Client().Identity().Service, n)
			}
		}
	}
}
