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
	workerMain()
	os.Exit(loopback.Main(m, nacos.Prepare))
}

// leaseWaitTimeout is the timeout for waits until a lease expires, which alone takes up to a minute
// and a half.
const leaseWaitTimeout = eventually.Limit + 90*time.Second

// TestJobsUnderFaults runs most cases in parallel, each with a separate service, because they
// mostly wait for leases to expire.
func TestJobsUnderFaults(t *testing.T) {
	n := newTestNetwork(t)
	var all sync.WaitGroup
	for name, run := range map[string]func(*testing.T, *testNetwork){
		"a colour is drained":             testDrainDuringRuns,
		"the owner dies":                  testShardOwnerCrash,
		"the owner dies, with failover":   testShardOwnerCrashWithFailover,
		"the owner freezes":               testShardOwnerSuspended,
		"the owner is cut off":            testShardOwnerDisconnected,
		"clocks differ":                   testClockSkew,
		"many items fire every 5 seconds": testWriteCountWithManyShards,
	} {
		all.Go(func() { t.Run(name, func(t *testing.T) { run(t, n) }) })
	}
	all.Wait()
	t.Run("Nacos crashes", func(t *testing.T) { testNacosCrash(t, n) })
}

// testNetwork contains a Nacos and two connections to it.
type testNetwork struct {
	server        *nacos.Server
	addr          string        // for all processes except one
	breakableAddr string        // for that process
	link          breakableLink // the link to breakableAddr
}

// breakableLink is a connection that can drop all packets.
type breakableLink interface {
	Blackhole() error
	Resume() error
}

// newTestNetwork starts a Nacos in a private network. If the machine does not support this, it uses a
// proxy for the link that can be cut.
func newTestNetwork(t *testing.T) *testNetwork {
	t.Helper()
	space, err := loopback.NewSpace()
	if errors.Is(err, loopback.ErrNoSpace) {
		t.Logf("NO NETWORK NAMESPACES (%v): the line is cut by a proxy", err)
		return newProxiedNetwork(t)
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
	return &testNetwork{server, server.Addr(), net.JoinHostPort(lines[1].Addr(), strconv.Itoa(server.Port())), lines[1]}
}

func newProxiedNetwork(t *testing.T) *testNetwork {
	t.Helper()
	server := nacos.RunT(t)
	p, port, err := proxy.StartForNacos(server.Host(), server.Port())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return &testNetwork{server, server.Addr(), net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), proxyLink{p}}
}

type proxyLink struct{ proxy *proxy.Proxy }

func (l proxyLink) Blackhole() error { l.proxy.Blackhole(); return nil }
func (l proxyLink) Resume() error    { l.proxy.Resume(); return nil }
