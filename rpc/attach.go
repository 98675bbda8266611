package rpc

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/registry/protocol"

	"github.com/bluegreen-go/bluegreen/internal/attach"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// appHost is what the adapter needs from the process that bluegreen.Start has started.
type appHost interface {
	Tracer() *tracing.Tracer
	// FoundNacos receives the Nacos from the configuration of the adapter's framework. It returns
	// this configuration with settings from the environment, such as TLS. Only the first call
	// determines the Nacos that contains the rules.
	FoundNacos(nacos.Config) (nacos.Config, error)
	// Fail stops the process in the right order, with an error.
	Fail(error)
	// StopLimit returns the maximum time that the process takes to stop.
	StopLimit() time.Duration
}

func init() { attach.Register("dubbo-go", attachToHost) }

// attachToHost does the work of [Install] for bluegreen.Start. It takes the registries from dubbo-go's
// own configuration, at the moment when dubbo-go is about to connect to them.
func attachToHost(host appHost) error {
	in, err := newInstalled(host.Tracer(), config{})
	if err != nil {
		return err
	}
	in.discoversRegistries = true
	in.stopLimit = host.StopLimit()
	in.registerExtensions()
	// bluegreen.Start runs before dubbo-go has read its configuration. The finder therefore replaces
	// dubbo-go's registry protocol, and takes over each registry just before dubbo-go connects to it.
	// The timeouts of the client start with the first registry, see sdk.Opener.
	found := &registryInterceptor{Protocol: protocol.GetProtocol(), adapter: in, host: host}
	extension.SetProtocol(constant.RegistryProtocol, func() base.Protocol { return found })
	return nil
}

// registryInterceptor wraps dubbo-go's registry protocol. Every reference and every service reaches its registry
// through it.
type registryInterceptor struct {
	base.Protocol
	adapter *Installed
	host    appHost
	mu      sync.Mutex // held while the SDK takes over a registry
}

var (
	_ base.RegistryUnregisterer     = (*registryInterceptor)(nil)
	_ dubboregistry.RegistryFactory = (*registryInterceptor)(nil)
)

// Refer implements dubbo-go's protocol. Like dubbo-go's own implementation, it returns nil for a
// registry that cannot be used.
func (f *registryInterceptor) Refer(url *common.URL) base.Invoker {
	if err := f.interceptRegistry(url); err != nil {
		f.host.Fail(err)
		return nil
	}
	return f.Protocol.Refer(url)
}

// Export implements dubbo-go's protocol.
func (f *registryInterceptor) Export(invoker base.Invoker) base.Exporter {
	if err := f.interceptRegistry(invoker.GetURL()); err != nil {
		f.host.Fail(err)
		return nil
	}
	return f.Protocol.Export(invoker)
}

// UnregisterRegistries implements base.RegistryUnregisterer.
func (f *registryInterceptor) UnregisterRegistries() {
	if u, ok := f.Protocol.(base.RegistryUnregisterer); ok {
		u.UnregisterRegistries()
	}
}

// GetRegistries implements registry.RegistryFactory. dubbo-go registers applications through it.
func (f *registryInterceptor) GetRegistries() []dubboregistry.Registry {
	if known, ok := f.Protocol.(dubboregistry.RegistryFactory); ok {
		return known.GetRegistries()
	}
	return nil
}

// interceptRegistry puts the SDK in front of a registry. It does nothing for a registry that the SDK has already
// taken over, or that is not Nacos.
func (f *registryInterceptor) interceptRegistry(url *common.URL) error {
	if url.GetParam(constant.RegistryKey, "") != constant.NacosKey {
		return nil
	}
	r := registryFromURL(url)
	name := url.GetParam(constant.ClientNameKey, "") + r.Namespace
	if name != r.poolKey() {
		return fmt.Errorf("rpc: registry %s: dubbo-go's connection is named %q, want %q; remove the parameter %s", r.Address, name, r.poolKey(), constant.ClientNameKey)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.adapter.controlsRegistry(usedRegistry{poolKey: name}) {
		return nil
	}
	address, err := r.address()
	if err != nil {
		return fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	if r.Endpoint != "" {
		address = "" // dubbo-go prefers the address server, nacos.Config the address
	}
	c, err := f.host.FoundNacos(nacos.Config{
		Address: address, Endpoint: r.Endpoint, Namespace: r.Namespace,
		Username: r.Username, Password: r.Password, AccessKey: r.AccessKey, SecretKey: r.SecretKey,
	})
	if err != nil {
		return err
	}
	r.TLS, r.Scheme, r.RAM = c.TLS, c.Scheme, c.RAM
	if err := f.adapter.interceptRegistry(r, nil); err != nil {
		return err
	}
	f.adapter.awaitRules()
	return nil
}

// registryFromURL returns the registry that a dubbo-go URL describes.
func registryFromURL(url *common.URL) Registry {
	timeout, _ := time.ParseDuration(url.GetParam(constant.RegistryTimeoutKey, ""))
	return Registry{
		Address: url.Location, Namespace: url.GetParam(constant.RegistryNamespaceKey, ""),
		Username: url.Username, Password: url.Password, Timeout: timeout,
		AccessKey: cmp.Or(url.GetParam(constant.RegistryAccessKey, ""), url.GetParam(constant.NacosAccessKey, "")),
		SecretKey: cmp.Or(url.GetParam(constant.RegistrySecretKey, ""), url.GetParam(constant.NacosSecretKey, "")),
		Endpoint:  url.GetParam(constant.NacosEndpoint, ""),
	}
}
