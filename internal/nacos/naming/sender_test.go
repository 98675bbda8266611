package naming_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

var orderInstance = vo.RegisterInstanceParam{ServiceName: "order", GroupName: "G", Ip: "10.0.0.1", Port: 1, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}

func TestLibraryClientReturnsRefusals(t *testing.T) {
	dev := devstack.RunT(t)
	client := naming.ExposeRefusals(namingtest.Open(t, dev.ServerConfig().IpAddr, dev.ServerConfig().Port))
	dev.Throttle("", 0)
	_, registerErr := client.RegisterInstance(orderInstance)
	_, listErr := client.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: "order", GroupName: "G"})
	subscribeErr := client.Subscribe(&vo.SubscribeParam{ServiceName: "order", GroupName: "G", SubscribeCallback: func([]model.Instance, error) {}})
	for name, err := range map[string]error{"register": registerErr, "list": listErr, "subscribe": subscribeErr} {
		if refusal.CauseOf(err) != refusal.Throttled {
			t.Errorf("%s: got %v, want the rate limit", name, err)
		}
	}
}

func TestRefusedRedoIsRepeated(t *testing.T) {
	tier.Processes(t)
	dev := devstack.RunT(t)
	client := naming.ExposeRefusals(namingtest.Open(t, dev.ServerConfig().IpAddr, dev.ServerConfig().Port))
	if _, err := client.RegisterInstance(orderInstance); err != nil {
		t.Fatal(err)
	}
	namingtest.Subscribe(t, client, &vo.SubscribeParam{ServiceName: "stock", GroupName: "G", SubscribeCallback: func([]model.Instance, error) {}})
	for _, request := range []string{"InstanceRequest", "SubscribeServiceRequest"} {
		var wasRefused atomic.Bool
		dev.Control(request, func(devstack.Request) (bool, error) {
			if wasRefused.Swap(true) {
				return false, nil
			}
			return false, devstack.ErrForbidden // as from a server that has not read its roles
		})
	}
	dev.DropConnections()
	eventually.True(t, "the client is registered and subscribed again", func() bool {
		return slices.ContainsFunc(dev.Clients(), func(c devstack.Conn) bool { return c.Publishes("order") && len(c.Subscribed) == 1 })
	})
}
