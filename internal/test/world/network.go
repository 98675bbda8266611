package world

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/configclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/network"
)

var (
	current     atomic.Pointer[world]
	installOnce sync.Once
)

// install leads all connections of the program into a world, so that a story opens no real one.
func install(w *world) {
	current.Store(w)
	installOnce.Do(func() {
		network.Simulated, http.DefaultTransport = simulatedNetwork{}, simulatedNetwork{}
		configclient.OpenSimulated = func(c constant.ClientConfig, onPush func(string)) configclient.Connection {
			return current.Load().nacos.newConfigClient(c.ContextPath, onPush)
		}
		libraryclient.NewNaming = func(p vo.NacosClientParam) (naming_client.INamingClient, error) {
			return current.Load().nacos.newNamingClient(p.ClientConfig.ContextPath), nil
		}
		naming.OpenSimulated = func(c constant.ClientConfig, onPush func(*model.Service)) naming.Proxy {
			return current.Load().nacos.newNamingProxy(c.ContextPath, onPush)
		}
	})
}

type simulatedNetwork struct{}

var errRefused = &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}

// Dial serves checks whether an address is reachable. The connection carries no data.
func (simulatedNetwork) Dial(_ context.Context, address string) (net.Conn, error) {
	w := current.Load()
	name, _, _ := net.SplitHostPort(address)
	isNacos := name == nacosHost && w.nacos.outages.Load() == 0
	if !isNacos && name != deployHost && w.fleet.listenerAt(name) == nil {
		return nil, errRefused
	}
	here, there := net.Pipe()
	return here, there.Close()
}

// Listen returns a listener without connections: [process.deliver] calls the handler of its server, which is cheaper.
func (simulatedNetwork) Listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	closed := make(chan struct{})
	return &listener{net.TCPAddrFromAddrPort(at), closed, sync.OnceFunc(func() { close(closed) })}, err
}

// RoundTrip serves the HTTP port of Nacos, and deploy.url.
func (simulatedNetwork) RoundTrip(in *http.Request) (*http.Response, error) {
	w, out, err := current.Load(), httptest.NewRecorder(), error(errRefused)
	switch in.URL.Hostname() {
	case nacosHost:
		err = w.nacos.serveHTTP(out, in)
	case deployHost:
		err = w.serveDeployment(out, in)
	}
	if err != nil {
		return nil, err
	}
	return out.Result(), nil
}

type listener struct {
	address net.Addr
	closed  chan struct{}
	close   func()
}

func (l *listener) Addr() net.Addr            { return l.address }
func (l *listener) Close() error              { l.close(); return nil }
func (l *listener) Accept() (net.Conn, error) { <-l.closed; return nil, net.ErrClosed }

// RoundTrip sends a call of the process to another one.
func (p *process) RoundTrip(r *http.Request) (*http.Response, error) {
	to := p.world.fleet.listenerAt(r.URL.Hostname())
	if to == nil || p.ctx.Err() != nil {
		return nil, errRefused
	}
	return to.deliver(r)
}

// deliver passes a call to the server of the process. Of the caller's context, only the judge's record goes along.
func (p *process) deliver(r *http.Request) (*http.Response, error) {
	c := callOf(r.Context())
	c.receiver.Store(p)
	ctx, cancel := context.WithCancel(withCall(context.Background(), c))
	defer cancel()
	in, out, done := r.Clone(ctx), &response{http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}}, make(chan struct{})
	p.inFlight.Add(1)
	go func() {
		defer close(done)
		defer p.inFlight.Add(-1)
		p.server.Handler.ServeHTTP(out, in)
	}()
	select {
	case <-done:
		if p.ctx.Err() == nil {
			return &out.Response, nil
		}
	case <-p.ctx.Done():
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}
	return nil, fmt.Errorf("%v: %w", p, io.ErrUnexpectedEOF)
}

// response is a response writer that drops the body.
type response struct{ http.Response }

func (r *response) Header() http.Header            { return r.Response.Header }
func (r *response) Write(body []byte) (int, error) { return len(body), nil }
func (r *response) WriteHeader(code int)           { r.StatusCode = code }
