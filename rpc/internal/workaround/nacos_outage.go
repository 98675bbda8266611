// Defect: dubbo-go v3.3.3 does not retry when Nacos is unavailable. A consumer that starts during
// an outage gets a stub without an invoker, and a consumer that receives a change right after an
// outage ends its subscription permanently.
//
// Workaround: the errors of the two requests that cause this are hidden, so that dubbo-go
// continues.
//
// Obsolete when: nacosRegistry repeats a failed LoadSubscribeInstances, and keeps its subscriptions
// while IsAvailable returns false.

package workaround

import (
	"log/slog"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

// HideOutages returns a naming client for dubbo-go that hides outages of Nacos.
func HideOutages(client naming_client.INamingClient, log *slog.Logger) naming_client.INamingClient {
	return outageHidingClient{client, log}
}

type outageHidingClient struct {
	naming_client.INamingClient
	log *slog.Logger
}

// GetAllServicesInfo lists services. dubbo-go requests a single service to check whether the
// registry is available. This request always succeeds.
func (c outageHidingClient) GetAllServicesInfo(param vo.GetAllServiceInfoParam) (model.ServiceList, error) {
	list, err := c.INamingClient.GetAllServicesInfo(param)
	if err != nil && param.PageSize == 1 {
		return model.ServiceList{}, nil
	}
	return list, err
}

// SelectAllInstances returns the instances that are known before the following subscription. It
// returns an empty list if the request fails.
func (c outageHidingClient) SelectAllInstances(param vo.SelectAllInstancesParam) ([]model.Instance, error) {
	list, err := c.INamingClient.SelectAllInstances(param)
	if err != nil {
		c.log.Warn("bluegreen: failed to list the instances of a service; continuing with an empty list", "service", param.ServiceName, "error", err)
		return nil, nil
	}
	return list, nil
}
