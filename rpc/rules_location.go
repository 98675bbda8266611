package rpc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// This file collects the registries among which the process looks for its rules. dubbo-go visits them in the order of
// a map. A reference shows all registries of its client at once; a server shows them one by one.

// registrySearchLimit is how long a process waits for further registries before it selects one of the known ones.
const registrySearchLimit = 3 * time.Second

// knownRegistry is a Nacos registry that may have the rules.
type knownRegistry struct {
	Registry
	id  string // in dubbo-go's configuration
	use registryUse
}

// registryUse orders the registries. The lowest one has the rules, unless Nacos shows otherwise.
type registryUse int

const (
	defaultOfProvider registryUse = iota // the only registry in the provider's settings
	usedByService
	knownToReference
)

func compareRegistries(a, b knownRegistry) int {
	return cmp.Or(cmp.Compare(a.use, b.use), cmp.Compare(a.id, b.id), cmp.Compare(a.poolKey(), b.poolKey()))
}

// nacosConfig returns the settings for a connection of the SDK to the registry.
func (r Registry) nacosConfig() (nacos.Config, error) {
	address, err := r.address()
	if err != nil {
		return nacos.Config{}, fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	if r.Endpoint != "" {
		address = "" // dubbo-go prefers the address server, nacos.Config the address
	}
	return nacos.Config{
		Address: address, Endpoint: r.Endpoint, Namespace: r.Namespace,
		Username: r.Username, Password: r.Password, AccessKey: r.AccessKey, SecretKey: r.SecretKey,
	}, nil
}

// registriesOfReference returns the registry in url, and the other Nacos registries of the reference's client.
func registriesOfReference(url *common.URL) []knownRegistry {
	own := url.GetParam(constant.RegistryIdKey, "")
	all := []knownRegistry{{registryFromURL(url), own, knownToReference}}
	if url.SubURL == nil {
		return all
	}
	attribute, _ := url.SubURL.GetAttribute(constant.RegistriesConfigKey)
	configs, _ := attribute.(map[string]*global.RegistryConfig)
	for _, u := range configuredRegistries(url.SubURL) {
		if c := configs[u.id]; u.id != own {
			r := Registry{
				Address: c.Address, Namespace: c.Namespace, Username: c.Username, Password: c.Password, Endpoint: c.Params[constant.NacosEndpoint],
				AccessKey: cmp.Or(c.Params[constant.RegistryAccessKey], c.Params[constant.NacosAccessKey]),
				SecretKey: cmp.Or(c.Params[constant.RegistrySecretKey], c.Params[constant.NacosSecretKey]),
			}
			all = append(all, knownRegistry{r, u.id, knownToReference})
		}
	}
	return all
}

// registryOfService returns the registry in url.
func registryOfService(url *common.URL) knownRegistry {
	r := knownRegistry{registryFromURL(url), url.GetParam(constant.RegistryIdKey, ""), defaultOfProvider}
	if url.SubURL != nil {
		attribute, _ := url.SubURL.GetAttribute(constant.ProviderConfigKey)
		if provider, _ := attribute.(*global.ProviderConfig); provider != nil && strings.Join(provider.RegistryIDs, ",") != r.id {
			r.use = usedByService
		}
	}
	return r
}

// locateRules selects the Nacos of the rules as soon as the registries allow it. The caller holds f.mu.
func (f *registryInterceptor) locateRules(found ...knownRegistry) error {
	if !f.host.NeedsNacos() {
		return nil
	}
	isFirst := len(f.known) == 0
	f.known = append(f.known, found...)
	if isFirst {
		f.adapter.registrations.isAwaitingRules.Store(true)
		time.AfterFunc(registrySearchLimit, f.endRegistrySearch)
	}
	switch use := found[0].use; {
	case use == usedByService:
		f.watchExportsOnce.Do(f.watchExports)
		return nil
	case use == knownToReference && !isFirst:
		return nil
	default:
		return f.chooseRules(use == knownToReference)
	}
}

// watchExports ends the search when a server has exported all services of the program. dubbo-go then initialises its
// internal services.
func (f *registryInterceptor) watchExports() {
	server.SetProviderServices(&server.InternalService{Name: extensionName, Init: func(*server.ServiceOptions) (*server.ServiceDefinition, bool) {
		f.endRegistrySearch()
		return nil, false
	}})
}

func (f *registryInterceptor) endRegistrySearch() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.host.NeedsNacos() && !f.adapter.isStopping.Load() {
		if err := f.chooseRules(false); err != nil {
			f.host.Fail(err)
		}
	}
}

// chooseRules lets the host choose among the known registries, and then sends the registrations that have waited.
func (f *registryInterceptor) chooseRules(mayWait bool) error {
	slices.SortFunc(f.known, compareRegistries)
	configs := make([]nacos.Config, len(f.known))
	for i, r := range f.known {
		var err error
		if configs[i], err = r.nacosConfig(); err != nil {
			return err
		}
	}
	if hasChosen, err := f.host.ChooseNacos(configs, mayWait); !hasChosen {
		return err
	}
	f.adapter.awaitRules()
	f.adapter.registrations.isAwaitingRules.Store(false)
	return f.adapter.registrations.flush()
}
