package private

import (
	"cmp"
	"reflect"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	dubbonacos "dubbo.apache.org/dubbo-go/v3/remoting/nacos"
)

// noServer has neither a host nor a valid port, so nacos-sdk-go refuses it before it creates a client.
const noServer = ":99999"

// PoolName returns the name under which dubbo-go pools the naming client for the argument of its
// NewNacosClientByURL, or "" if that is unknown. It sends no request.
//
// Only dubbo-go can compute the name, which has a counter for the credentials. But it would also connect and log in,
// without the SDK's TLS. So PoolName asks for a client without a server, and reads the name from the failed entry.
func PoolName(url *common.URL) string {
	offline := url.Clone()
	offline.Location = noServer
	offline.DelParam(constant.NacosEndpoint)
	entry, _ := dubbonacos.NewNacosClientByURL(offline)
	name := fieldPointer[string](fieldByPath(reflect.ValueOf(entry), "name"))
	if name == nil {
		return ""
	}
	return strings.Replace(*name, noServer, cmp.Or(url.GetParam(constant.NacosEndpoint, ""), url.Location), 1)
}
