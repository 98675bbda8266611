package naming

import (
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// Proxy is the layer of nacos-sdk-go that sends the requests of a naming client.
type Proxy interface {
	RegisterInstance(service, group string, instance model.Instance) (bool, error)
	BatchRegisterInstance(service, group string, instances []model.Instance) (bool, error)
	DeregisterInstance(service, group string, instance model.Instance) (bool, error)
	GetServiceList(page, pageSize uint32, group, namespace string, selector *model.ExpressionSelector) (model.ServiceList, error)
	QueryInstancesOfService(service, group, clusters string, udpPort int, healthyOnly bool) (*model.Service, error)
	Subscribe(service, group, clusters string) (model.Service, error)
	Unsubscribe(service, group, clusters string) error
	ServerHealthy() bool
	CloseClient()
}

// OpenSimulated replaces the connection of [Open] unless it is nil. The proxy passes each push to
// onPush. Only tests set it, before any use.
var OpenSimulated func(client constant.ClientConfig, onPush func(*model.Service)) Proxy
