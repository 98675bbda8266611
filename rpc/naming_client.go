package rpc

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/registry"
)

// namingClient is the naming client that dubbo-go uses. It stores the service, colour and lane of
// the instances that it receives. It delays a registration until the server listens, and refuses
// one that lacks the keys by which callers recognize the instance.
type namingClient struct {
	*registry.Naming
	classifier               *classifier
	rejectSimplifiedRegistry func() error // returns an error if dubbo-go removes the SDK's keys from its registrations
	// weight returns the provider's weight as dubbo-go writes it into the metadata of interfaces.
	weight func() string
	queue  *registrationQueue
	bypass *bypassCheck
}

// Subscribe subscribes to a service. It stores the service, colour and lane of the instances before
// it delivers them to the callback.
func (c namingClient) Subscribe(param *vo.SubscribeParam) error {
	if param != nil && param.SubscribeCallback != nil {
		service, deliver := param.ServiceName, param.SubscribeCallback
		// Modify param itself: Unsubscribe identifies a callback by its address in param.
		param.SubscribeCallback = func(list []model.Instance, err error) {
			if err == nil {
				list = c.classifier.recordInstances(service, list)
			}
			deliver(list, err)
		}
	}
	return c.Naming.Subscribe(param)
}

// RegisterInstance registers an interface. It returns [ErrSimplified] if dubbo-go would remove the
// SDK's keys.
func (c namingClient) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	if !strings.HasPrefix(param.ServiceName, providerPrefix) {
		return c.Naming.RegisterInstance(param)
	}
	if err := c.rejectSimplifiedRegistry(); err != nil {
		return false, err
	}
	return c.queue.register(func() (bool, error) { return c.Naming.RegisterInstance(param) })
}

// BatchRegisterInstance registers the application. It returns [ErrSimplified] if dubbo-go would
// remove the SDK's keys.
func (c namingClient) BatchRegisterInstance(param vo.BatchRegisterInstanceParam) (bool, error) {
	if err := c.rejectSimplifiedRegistry(); err != nil {
		return false, err
	}
	for _, i := range param.Instances {
		c.queue.listeners.Expect("", metadataPort(i))
	}
	return c.queue.register(func() (bool, error) { return c.Naming.BatchRegisterInstance(c.withWeight(param)) })
}

// withWeight adds the provider's weight to the metadata of the instances. Callers in Java read it
// there if the application's metadata contain no weight.
func (c namingClient) withWeight(param vo.BatchRegisterInstanceParam) vo.BatchRegisterInstanceParam {
	weight := c.weight()
	if weight == "" {
		return param
	}
	param.Instances = slices.Clone(param.Instances)
	for i := range param.Instances {
		metadata := maps.Clone(param.Instances[i].Metadata)
		if metadata == nil {
			metadata = map[string]string{}
		}
		if metadata[constant.WeightKey] == "" {
			metadata[constant.WeightKey] = weight
		}
		param.Instances[i].Metadata = metadata
	}
	return param
}

// SelectAllInstances returns the instances of a service. It stores their service, colour and lane.
func (c namingClient) SelectAllInstances(param vo.SelectAllInstancesParam) ([]model.Instance, error) {
	if c.bypass.receive(param.ServiceName) {
		return nil, nil
	}
	list, err := c.Naming.SelectAllInstances(param)
	if err != nil {
		return nil, err
	}
	return c.classifier.recordInstances(param.ServiceName, list), nil
}

// metadataPort returns the port on which an application serves its metadata, or "" if it has none.
func metadataPort(i vo.RegisterInstanceParam) string {
	var metadata struct {
		Port string `json:"port"`
	}
	_ = json.Unmarshal([]byte(i.Metadata[constant.MetadataServiceURLParamsPropertyName]), &metadata) // remote metadata have no such key
	return metadata.Port
}
