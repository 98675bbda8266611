package devstack_test

import (
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// An outage ends all connections at the same moment. No client may receive a list without the
// instances of the connections that were closed before its own.
func TestOutagePushesNothing(t *testing.T) {
	tier.Processes(t)
	const processes = 24
	s := devstack.RunT(t, devstack.WithPushDelay(0))
	address := netip.MustParseAddrPort(s.Addr())
	var clients [processes]naming_client.INamingClient
	var seen [processes]atomic.Int64
	for i := range clients {
		clients[i] = namingtest.Open(t, address.Addr().String(), uint64(address.Port()))
		namingtest.Subscribe(t, clients[i], &vo.SubscribeParam{ServiceName: "order", SubscribeCallback: func(list []model.Instance, _ error) {
			seen[i].Store(int64(len(list)))
		}})
	}
	for i, c := range clients {
		eventually.NoError(t, "register", func() error {
			_, err := c.RegisterInstance(vo.RegisterInstanceParam{ServiceName: "order", Ip: "127.0.0.1", Port: uint64(1 + i), Weight: 1, Enable: true, Healthy: true, Ephemeral: true})
			return err
		})
	}
	for i := range seen {
		eventually.True(t, "the client sees all instances", func() bool { return seen[i].Load() == processes })
	}
	s.Refuse(true)
	for i, c := range clients {
		eventually.True(t, "the client notices the outage", func() bool { return !c.ServerHealthy() })
		if got := seen[i].Load(); got != processes {
			t.Errorf("client %d sees %d instances, want %d", i, got, processes)
		}
	}
}
