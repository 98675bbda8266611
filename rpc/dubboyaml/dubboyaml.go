// Package dubboyaml is for services: it reads the registries for [rpc.Install] from a dubbo-go
// configuration file. Programs that start dubbo-go with dubbo.Load do not have to configure them
// twice.
//
// The package does not see settings that a configuration center adds. [rpc.Installed.Verify]
// reports the difference.
package dubboyaml

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/global"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/rpc/internal/settings"
)

// ErrNoNacos is returned if the configuration contains no Nacos registry.
var ErrNoNacos = errors.New("dubboyaml: the configuration names no Nacos registry")

// registryEntry holds the relevant settings of a registry in the file.
type registryEntry struct {
	Protocol  string            `yaml:"protocol"`
	Address   string            `yaml:"address"`
	Namespace string            `yaml:"namespace"`
	Username  string            `yaml:"username"`
	Password  string            `yaml:"password"`
	Timeout   string            `yaml:"timeout"`
	Params    map[string]string `yaml:"params"`
}

// Registries returns the Nacos registries of the configuration that dubbo.Load would load with the
// same options. It resolves placeholders and profiles like dubbo.Load. The list is sorted by the
// names of the registries. The caller adds settings that the file cannot contain, such as TLS,
// before Install.
func Registries(opts ...dubbo.LoaderConfOption) (list []rpc.Registry, err error) {
	defer func() {
		if p := recover(); p != nil { // dubbo-go panics if the file does not exist
			list, err = nil, fmt.Errorf("dubboyaml: %v", p)
		}
	}()
	conf := dubbo.NewLoaderConf(opts...)
	merged := conf.MergeConfig(dubbo.GetConfigResolver(conf))
	text, err := yaml.Marshal(merged.Get("dubbo.registries"))
	if err != nil {
		return nil, fmt.Errorf("dubboyaml: %w", err)
	}
	var entries map[string]registryEntry
	if err := yaml.Unmarshal(text, &entries); err != nil {
		return nil, fmt.Errorf("dubboyaml: dubbo.registries: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		e := entries[name]
		if !e.isNacos() {
			continue
		}
		list = append(list, e.registry())
	}
	if len(list) == 0 {
		return nil, ErrNoNacos
	}
	return list, nil
}

func (e registryEntry) isNacos() bool {
	scheme, _, found := strings.Cut(e.Address, "://")
	if found {
		return scheme == "nacos"
	}
	return e.Protocol == "nacos" && e.Address != "" && e.Address != "N/A"
}

func (e registryEntry) registry() rpc.Registry {
	return rpc.Registry(settings.FromConfig(&global.RegistryConfig{
		Address: e.Address, Namespace: e.Namespace, Username: e.Username, Password: e.Password, Timeout: e.Timeout, Params: e.Params,
	}))
}
