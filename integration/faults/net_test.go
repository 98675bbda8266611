package faults_test

import (
	"errors"
	"net"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/proxy"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
)

// line is a connection to Nacos that can be cut.
type line interface {
	Blackhole() error // drops all packets
	Cut() error       // answers all packets with a reset
	Resume() error
}

// wire is a line with the address at its far end.
type wire struct {
	line
	addr string
}

// network contains a Nacos, a separate connection for the operator, and the wires of all other
// processes.
type network struct {
	server    *nacos.Server
	operators string // address of Nacos for the operator
	wires     []wire
}

// newNetwork starts a Nacos and the given number of wires in a private network. If the machine does
// not support this, it uses proxies.
func newNetwork(t *testing.T, wires int) network {
	t.Helper()
	space, err := loopback.NewSpace()
	if errors.Is(err, loopback.ErrNoSpace) {
		t.Logf("NO NETWORK NAMESPACES (%v): lines are cut by a proxy", err)
		return proxied(t, wires)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(space.Close)
	join := func() *loopback.Line {
		l, err := space.Join()
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	operator := join()
	n := network{server: nacos.RunT(t, nacos.Options{Space: space, Host: operator.Addr()})}
	n.operators = n.server.Addr()
	for range wires {
		l := join()
		n.wires = append(n.wires, wire{l, net.JoinHostPort(l.Addr(), strconv.Itoa(n.server.Port()))})
	}
	return n
}

// proxied returns a network of proxies, for machines without network namespaces.
func proxied(t *testing.T, wires int) network {
	t.Helper()
	n := network{server: nacos.RunT(t)}
	n.operators = n.server.Addr()
	for range wires {
		p, port, err := proxy.StartPair(n.server.Host(), n.server.Port())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		n.wires = append(n.wires, wire{proxyLine{p}, net.JoinHostPort("127.0.0.1", strconv.Itoa(port))})
	}
	return n
}

// proxyLine implements line with a proxy.
type proxyLine struct{ p *proxy.Proxy }

func (l proxyLine) Blackhole() error { l.p.Blackhole(); return nil }
func (l proxyLine) Cut() error       { l.p.Cut(); return nil }
func (l proxyLine) Resume() error    { l.p.Resume(); return nil }
