package world

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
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
	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

var (
	current     atomic.Pointer[world]
	installOnce sync.Once
)

// install leads all connections of the program into a world, so that a story opens no real one.
func install(w *world) {
	_, _ = w.network.Listen(modelAddress) // the network is still empty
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

// modelAddress accepts the connections that check whether Nacos or deploy.url is reachable.
const modelAddress = "127.2.0.1:80"

// processKey is the key of the process in the context of its HTTP requests.
type processKey struct{}

// Dial serves the hop of an entry, and checks whether an address is reachable.
func (simulatedNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	if p, ok := ctx.Value(processKey{}).(*process); ok {
		return p.dial(ctx, address)
	}
	w := current.Load()
	name, _, _ := net.SplitHostPort(address)
	if name == nacosHost && w.nacos.outages.Load() > 0 {
		return nil, errRefused
	}
	if name == nacosHost || name == deployHost {
		address = modelAddress
	}
	return w.network.Dial(ctx, address)
}

// Listen takes a [process.listenAddress], and listens at the host of that process.
func (simulatedNetwork) Listen(address string) (net.Listener, error) {
	for _, h := range current.Load().fleet.all() {
		if p := h.process.Load(); p != nil && p.listenAddress() == address {
			return p.listen()
		}
	}
	return nil, errDead
}

// ListenAs opens the presence port of a process at its host.
func (simulatedNetwork) ListenAs(boot, _ string) (net.Listener, error) {
	for _, h := range current.Load().fleet.all() {
		if p := h.process.Load(); p != nil && p.boot == boot {
			return p.listenAt(h.ip + ":0")
		}
	}
	return nil, errDead
}

// RoundTrip serves the HTTP port of Nacos, deploy.url and the chat.
func (simulatedNetwork) RoundTrip(in *http.Request) (*http.Response, error) {
	w, out, err := current.Load(), httptest.NewRecorder(), error(errRefused)
	switch in.URL.Hostname() {
	case nacosHost:
		err = w.nacos.serveHTTP(out, in)
	case deployHost:
		err = w.serveDeployment(out, in)
	case chatHost:
		err = w.serveChat(in)
	}
	if err != nil {
		return nil, err
	}
	return out.Result(), nil
}

// port is the access of a process to the network.
type port struct {
	mu        sync.Mutex
	listeners []net.Listener
	isClosed  bool
}

var errDead = errors.New("the process has ended")

// listenAddress names the process instead of its host, so that a dead process cannot take the address of the next one.
func (p *process) listenAddress() string { return p.boot + ":80" }

func (p *process) listen() (net.Listener, error) {
	l, err := p.listenAt(p.host.address())
	if err != nil {
		return nil, err
	}
	return processListener{l, p}, nil
}

func (p *process) listenAt(address string) (net.Listener, error) {
	p.port.mu.Lock()
	defer p.port.mu.Unlock()
	if p.port.isClosed {
		return nil, errDead
	}
	l, err := p.world.network.Listen(address)
	if err != nil {
		return nil, err
	}
	p.port.listeners = append(p.port.listeners, l)
	return l, nil
}

// processListener tells the balancer's health check when the server closes.
type processListener struct {
	net.Listener
	process *process
}

func (l processListener) Close() error {
	l.process.isListening.Store(false)
	return l.Listener.Close()
}

func (p *process) dial(ctx context.Context, address string) (net.Conn, error) {
	p.port.mu.Lock()
	defer p.port.mu.Unlock()
	if p.port.isClosed {
		return nil, errDead
	}
	return p.world.network.DialFrom(ctx, p.host.ip, address)
}

// disconnect closes all sockets of the process, as the system does at its end. Only the first call has an effect.
func (p *process) disconnect() {
	p.port.mu.Lock()
	defer p.port.mu.Unlock()
	if p.port.isClosed {
		return
	}
	p.port.isClosed = true
	for _, l := range p.port.listeners {
		_ = l.Close() // the server may have closed it
	}
	p.world.network.Reset(p.host.ip)
}
