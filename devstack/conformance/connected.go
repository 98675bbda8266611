package conformance

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// connected repeats requests that nacos-sdk-go refuses because it has no connection. A client loses
// its connection when a busy server answers a health check too late.
type connected struct{ naming_client.INamingClient }

const reconnectPause = 100 * time.Millisecond

func whenConnected[T any](request func() (T, error)) (T, error) {
	for limit := time.Now().Add(eventually.Limit); ; {
		got, err := request()
		if !naming.NotConnected(err) || time.Now().After(limit) {
			return got, err
		}
		<-time.After(reconnectPause)
	}
}

func (c connected) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	return whenConnected(func() (bool, error) { return c.INamingClient.RegisterInstance(p) })
}

func (c connected) BatchRegisterInstance(p vo.BatchRegisterInstanceParam) (bool, error) {
	return whenConnected(func() (bool, error) { return c.INamingClient.BatchRegisterInstance(p) })
}

func (c connected) UpdateInstance(p vo.UpdateInstanceParam) (bool, error) {
	return whenConnected(func() (bool, error) { return c.INamingClient.UpdateInstance(p) })
}

func (c connected) DeregisterInstance(p vo.DeregisterInstanceParam) (bool, error) {
	return whenConnected(func() (bool, error) { return c.INamingClient.DeregisterInstance(p) })
}

func (c connected) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	return whenConnected(func() ([]model.Instance, error) { return c.INamingClient.SelectAllInstances(p) })
}

func (c connected) Subscribe(p *vo.SubscribeParam) error {
	_, err := whenConnected(func() (struct{}, error) { return struct{}{}, c.INamingClient.Subscribe(p) })
	return err
}

func (c connected) CloseClient() { naming.OneByOne(c.INamingClient.CloseClient) }
