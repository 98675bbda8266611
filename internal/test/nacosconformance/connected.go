package nacosconformance

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// retryingNamingClient repeats requests that nacos-sdk-go refuses because it has no connection. A client loses
// its connection when a busy server answers a health check too late.
type retryingNamingClient struct{ naming_client.INamingClient }

const reconnectPause = 100 * time.Millisecond

func retryUntilConnected[T any](request func() (T, error)) (T, error) {
	for limit := time.Now().Add(eventually.Limit); ; {
		got, err := request()
		if !naming.IsNotConnected(err) || time.Now().After(limit) {
			return got, err
		}
		<-time.After(reconnectPause)
	}
}

func (c retryingNamingClient) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	return retryUntilConnected(func() (bool, error) { return c.INamingClient.RegisterInstance(p) })
}

func (c retryingNamingClient) BatchRegisterInstance(p vo.BatchRegisterInstanceParam) (bool, error) {
	return retryUntilConnected(func() (bool, error) { return c.INamingClient.BatchRegisterInstance(p) })
}

func (c retryingNamingClient) UpdateInstance(p vo.UpdateInstanceParam) (bool, error) {
	return retryUntilConnected(func() (bool, error) { return c.INamingClient.UpdateInstance(p) })
}

func (c retryingNamingClient) DeregisterInstance(p vo.DeregisterInstanceParam) (bool, error) {
	return retryUntilConnected(func() (bool, error) { return c.INamingClient.DeregisterInstance(p) })
}

func (c retryingNamingClient) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	return retryUntilConnected(func() ([]model.Instance, error) { return c.INamingClient.SelectAllInstances(p) })
}

func (c retryingNamingClient) Subscribe(p *vo.SubscribeParam) error {
	_, err := retryUntilConnected(func() (struct{}, error) { return struct{}{}, c.INamingClient.Subscribe(p) })
	return err
}
