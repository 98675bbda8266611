// Package settings reads the settings of a Nacos registry as dubbo-go does. It refuses nothing, because what dubbo-go
// accepts must also work with the SDK.
package settings

import (
	"cmp"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"

	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"
)

// Registry has the fields of rpc.Registry, and converts to it.
type Registry struct {
	Address, Namespace   string
	Username, Password   string
	AccessKey, SecretKey string
	Endpoint             string
	Timeout              time.Duration
	RAM                  *nacosconstant.RamConfig
	TLS                  nacosconstant.TLSConfig
	Scheme               string
	CacheDir, LogDir     string
}

// FromURL returns the registry to which dubbo-go is about to connect.
func FromURL(url *common.URL) Registry {
	params := map[string]string{}
	for key, values := range url.GetParams() {
		if len(values) > 0 {
			params[key] = values[0]
		}
	}
	return FromConfig(&global.RegistryConfig{
		Address: url.Location, Namespace: params[constant.RegistryNamespaceKey], Timeout: params[constant.RegistryTimeoutKey],
		Username: url.Username, Password: url.Password, Params: params,
	})
}

// FromConfig returns a registry of dubbo-go's configuration. A timeout that is no duration counts as missing.
func FromConfig(c *global.RegistryConfig) Registry {
	timeout, _ := time.ParseDuration(c.Timeout)
	return Registry{
		Address: c.Address, Namespace: c.Namespace, Username: c.Username, Password: c.Password, Timeout: timeout,
		AccessKey: cmp.Or(c.Params[constant.RegistryAccessKey], c.Params[constant.NacosAccessKey]),
		SecretKey: cmp.Or(c.Params[constant.RegistrySecretKey], c.Params[constant.NacosSecretKey]),
		Endpoint:  c.Params[constant.NacosEndpoint],
		CacheDir:  c.Params[constant.NacosCacheDirKey], LogDir: c.Params[constant.NacosLogDirKey],
	}
}
