package jobs_test

import (
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proxy"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

func TestMain(m *testing.M) {
	programMain()
	os.Exit(loopback.Main(m, nacos.Prepare))
}

// waitLimit is the timeout for waits until a lease expires, which alone takes up to a minute and a
// half.
const waitLimit = eventually.Limit + 90*time.Second

// TestJobs runs most cases in parallel, each with a separate service, because they mostly wait for
// leases to expire.
func TestJobs(t *testing.T) {
	n := newNetwork(t)
	var all sync.WaitGroup
	for name, run := range map[string]func(*testing.T, *network){
		"a colour is drained":             drain,
		"the owner dies":                  ownerDies,
		"the owner dies, with failover":   ownerDiesFailover,
		"the owner freezes":               ownerFreezes,
		"the owner is cut off":            ownerCutOff,
		"clocks differ":                   clocksDiffer,
		"many items fire every 5 seconds": manyItems,
	} {
		all.Go(func() { t.Run(name, func(t *testing.T) { run(t, n) }) })
	}
	all.Wait()
	t.Run("Nacos crashes", func(t *testing.T) { nacosCrashes(t, n) })
}

// network contains a Nacos and two connections to it.
type network struct {
	server *nacos.Server
	addr   string // for all processes except one
	frail  string // for that process
	line   line   // the line of frail
}

// line is a connection that can drop all packets.
type line interface {
	Blackhole() error
	Resume() error
}

// newNetwork starts a Nacos in a private network. If the machine does not support this, it uses a
// proxy for the line that can be cut.
func newNetwork(t *testing.T) *network {
	t.Helper()
	space, err := loopback.NewSpace()
	if errors.Is(err, loopback.ErrNoSpace) {
		t.Logf("NO NETWORK NAMESPACES (%v): the line is cut by a proxy", err)
		return proxied(t)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(space.Close)
	var lines [2]*loopback.Line
	for i := range lines {
		if lines[i], err = space.Join(); err != nil {
			t.Fatal(err)
		}
	}
	server := nacos.RunT(t, nacos.Options{Space: space, Host: lines[0].Addr()})
	return &network{server, server.Addr(), net.JoinHostPort(lines[1].Addr(), strconv.Itoa(server.Port())), lines[1]}
}

func proxied(t *testing.T) *network {
	t.Helper()
	server := nacos.RunT(t)
	p, port, err := proxy.StartPair(server.Host(), server.Port())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return &network{server, server.Addr(), net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), proxyLine{p}}
}

type proxyLine struct{ p *proxy.Proxy }

func (l proxyLine) Blackhole() error { l.p.Blackhole(); return nil }
func (l proxyLine) Resume() error    { l.p.Resume(); return nil }
