package rpc

import (
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/registry"
)

// addLane names the lane in the URL of a provider, and sets its weights to 0. Callers without the SDK then
// avoid the provider. dubbo-go callers that subscribe by application accept 0 only as the weight of a method.
func addLane(url *common.URL, lane string) {
	url.SetParam(registry.KeyLane, lane)
	url.SetParam(constant.WeightKey, "0")
	for _, method := range url.Methods {
		url.SetParam(constant.MethodKeys+"."+method+"."+constant.WeightKey, "0")
	}
}
