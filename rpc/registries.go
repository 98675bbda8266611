package rpc

import (
	"fmt"
	"maps"
	"slices"
	"strings"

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
	poolKey      string // the name of its connection in the pool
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
	if own := poolPrefix + u.address; !strings.HasPrefix(u.poolKey, own) {
		text += fmt.Sprintf(" with parameter %s set to %q", constant.ClientNameKey, strings.TrimSuffix(u.poolKey, u.namespace))
	}
	return text
}

// registriesInUse returns the Nacos registries that dubbo-go has created so far.
func registriesInUse() []usedRegistry {
	known, ok := protocol.GetProtocol().(interface {
		GetRegistries() []dubboregistry.Registry
	})
	if !ok {
		return nil
	}
	var uses []usedRegistry
	for _, r := range known.GetRegistries() {
		url := r.GetURL()
		if url == nil || url.GetParam(constant.RegistryKey, "") != constant.NacosKey {
			continue
		}
		u := usedRegistry{
			id: url.GetParam(constant.RegistryIdKey, ""), address: url.Location,
			namespace:    url.GetParam(constant.RegistryNamespaceKey, ""),
			isSimplified: url.GetParamBool(constant.RegistrySimplifiedKey, false),
		}
		u.poolKey = url.GetParam(constant.ClientNameKey, "") + u.namespace
		if !slices.Contains(uses, u) {
			uses = append(uses, u)
		}
	}
	return uses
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
		name := r.Params[constant.ClientNameKey]
		if name == "" {
			name = poolPrefix + r.Address
		}
		uses = append(uses, usedRegistry{id: id, address: r.Address, namespace: r.Namespace, poolKey: name + r.Namespace, isSimplified: r.Simplified})
	}
	return uses
}

// rejectSimplifiedRegistry returns [ErrSimplified] if dubbo-go registers only its own parameters. It also
// logs the error, once, because dubbo-go does not log the reason for a failed registration.
func (in *Installed) rejectSimplifiedRegistry() error {
	for _, u := range registriesInUse() {
		if u.isSimplified {
			err := fmt.Errorf("%w: %s", ErrSimplified, u)
			if in.routers.classifier.isNewWarning("simplified", u.poolKey) {
				in.tracer.Client().Logger().Error("bluegreen: refusing to register", "error", err)
			}
			return err
		}
	}
	return nil
}

// controlsRegistry reports whether the SDK has created the connection of a registry.
func (in *Installed) controlsRegistry(u usedRegistry) bool {
	return slices.ContainsFunc(in.registries(), func(r Registry) bool { return r.poolKey() == u.poolKey })
}

// registryBypassedError returns [ErrNotOwned] with the registries that dubbo-go uses and those given to Install.
func (in *Installed) registryBypassedError(uses []usedRegistry) error {
	var used, given []string
	for _, u := range uses {
		if !in.controlsRegistry(u) {
			used = append(used, u.String())
		}
	}
	if len(used) == 0 {
		return ErrNotOwned
	}
	for _, r := range in.registries() {
		given = append(given, usedRegistry{address: r.Address, namespace: r.Namespace, poolKey: r.poolKey()}.String())
	}
	return fmt.Errorf("%w: dubbo-go uses %s, but Install got %s", ErrNotOwned, strings.Join(used, ", "), strings.Join(given, ", "))
}

// checkReference logs an error for a registry without the SDK, and a warning for the setting
// provided-by, once each. It does not reject the reference.
func (in *Installed) checkReference(url *common.URL) {
	log, iface := in.tracer.Client().Logger(), url.GetParam(constant.InterfaceKey, "")
	registries, _ := url.GetAttribute(constant.RegistriesConfigKey)
	configs, _ := registries.(map[string]*global.RegistryConfig)
	for _, u := range configuredRegistries(url) {
		if !in.discoversRegistries && !in.controlsRegistry(u) && in.routers.classifier.isNewWarning("not owned", u.poolKey) {
			log.Error("bluegreen: " + in.registryBypassedError([]usedRegistry{u}).Error())
		}
		by := configs[u.id].RegistryType
		if names := url.GetParam(constant.ProvidedBy, ""); names != "" && by != constant.RegistryTypeInterface && in.routers.classifier.isNewWarning("provided-by", iface) {
			log.Warn("bluegreen: dubbo-go v3.3.2 never subscribes to applications named by provided-by; remove that setting",
				"interface", iface, "provided-by", names, "registry", u.id)
		}
	}
}
