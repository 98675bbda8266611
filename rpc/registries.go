package rpc

import (
	"fmt"
	"maps"
	"slices"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/registry/protocol"
)

// usedRegistry describes a Nacos registry that dubbo-go uses.
type usedRegistry struct {
	id           string // in dubbo-go's configuration
	address      string
	namespace    string
	isSimplified bool
}

// String returns a text that identifies the registry in a configuration.
func (u usedRegistry) String() string {
	text := fmt.Sprintf("%q", u.address)
	if u.namespace != "" {
		text += fmt.Sprintf(" in namespace %q", u.namespace)
	}
	if u.id != "" {
		text += fmt.Sprintf(" (registry %q)", u.id)
	}
	return text
}

// usedRegistryAt returns the registry that a URL of dubbo-go describes.
func usedRegistryAt(url *common.URL) usedRegistry {
	return usedRegistry{
		id: url.GetParam(constant.RegistryIdKey, ""), address: url.Location,
		namespace:    url.GetParam(constant.RegistryNamespaceKey, ""),
		isSimplified: url.GetParamBool(constant.RegistrySimplifiedKey, false),
	}
}

func isNacos(url *common.URL) bool {
	return url != nil && url.GetParam(constant.RegistryKey, "") == constant.NacosKey
}

// dubboRegistries returns the registries that dubbo-go has created so far.
func dubboRegistries() []dubboregistry.Registry {
	if known, ok := protocol.GetProtocol().(dubboregistry.RegistryFactory); ok {
		return known.GetRegistries()
	}
	return nil
}

// configuredRegistries returns the Nacos registries in the configuration of a reference.
func configuredRegistries(url *common.URL) (uses []usedRegistry) {
	attribute, _ := url.GetAttribute(constant.RegistriesConfigKey)
	registries, _ := attribute.(map[string]*global.RegistryConfig)
	for _, id := range slices.Sorted(maps.Keys(registries)) {
		r := registries[id]
		if r == nil || r.Protocol != constant.NacosKey || r.Address == "" || r.Address == constant.NotAvailable {
			continue
		}
		uses = append(uses, usedRegistry{id: id, address: r.Address, namespace: r.Namespace, isSimplified: r.Simplified})
	}
	return uses
}

// rejectSimplifiedRegistry returns [ErrSimplified] if dubbo-go registers only its own parameters. It also
// logs the error, once, because dubbo-go does not log the reason for a failed registration.
func (in *Installed) rejectSimplifiedRegistry() error {
	for _, r := range dubboRegistries() {
		if !isNacos(r.GetURL()) {
			continue
		}
		if u := usedRegistryAt(r.GetURL()); u.isSimplified {
			err := fmt.Errorf("%w: %s", ErrSimplified, u)
			if in.routers.classifier.isNewWarning("simplified", u.String()) {
				in.tracer.Client().Logger().Error("bluegreen: refusing to register", "error", err)
			}
			return err
		}
	}
	return nil
}
