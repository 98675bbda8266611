package journey

import (
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

const (
	nacosAddressPrefix = "BLUE_GREEN_NACOS_ADDR="
	grpcPortDistance   = 1000 // from the HTTP port of Nacos
)

// nacosRelay is the way of some processes to Nacos.
type nacosRelay struct {
	address string
	link    atomic.Pointer[relayLink]
}

// relayLink lasts until the relay is cut.
type relayLink struct {
	ctx context.Context
	cut context.CancelFunc
}

func (m *machine) startNacosRelay() *nacosRelay {
	var target string
	for _, variable := range m.env {
		if address, isFound := strings.CutPrefix(variable, nacosAddressPrefix); isFound {
			target = address
		}
	}
	host, portText, err := net.SplitHostPort(target)
	m.must(err)
	port, err := strconv.Atoi(portText)
	m.must(err)
	forHTTP, forGRPC, err := freeport.ListenPair(grpcPortDistance)
	m.must(err)
	r := &nacosRelay{address: forHTTP.Addr().String()}
	r.connect(m.t.Context())
	var running sync.WaitGroup
	for l, to := range map[net.Listener]int{forHTTP: port, forGRPC: port + grpcPortDistance} {
		running.Go(func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				running.Go(func() { forward(r.link.Load().ctx, conn, net.JoinHostPort(host, strconv.Itoa(to))) })
			}
		})
	}
	m.t.Cleanup(func() { _, _ = forHTTP.Close(), forGRPC.Close(); running.Wait() })
	return r
}

// connect lets new connections pass, until ctx ends or the relay is cut.
func (r *nacosRelay) connect(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	r.link.Store(&relayLink{ctx, cancel})
}

// cut closes all connections, and each new one.
func (r *nacosRelay) cut() { r.link.Load().cut() }

// forward copies between a client and a server until one of them closes, or ctx ends.
func forward(ctx context.Context, client net.Conn, address string) {
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		_ = client.Close()
		return
	}
	closeBoth := func() { _, _ = client.Close(), server.Close() }
	defer context.AfterFunc(ctx, closeBoth)()
	var copies sync.WaitGroup
	copies.Go(func() { _, _ = io.Copy(server, client); closeBoth() })
	copies.Go(func() { _, _ = io.Copy(client, server); closeBoth() })
	copies.Wait()
}
