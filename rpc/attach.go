package rpc

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/registry/protocol"

	"github.com/bluegreen-go/bluegreen/internal/process/attach"
	"github.com/bluegreen-go/bluegreen/rpc/internal/settings"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// appHost is what the adapter needs from the process that bluegreen.Start has started.
type appHost interface {
	Tracer() *tracing.Tracer
	// NeedsNacos reports whether the location of the rules is still unknown.
	NeedsNacos() bool
	// ChooseNacos selects the location of the rules among the registries, of which it prefers the first. With mayWait,
	// it may select none, because the registry of a server can fit better.
	ChooseNacos(registries []nacos.Config, mayWait bool) (hasChosen bool, err error)
	// AddRegistry returns the configuration of a registry with settings from the environment, such as TLS.
	AddRegistry(nacos.Config) (nacos.Config, error)
	// StopLimit returns the maximum time that the process takes to stop.
	StopLimit() time.Duration
}

func init() { attach.Register("dubbo-go", attachToHost) }

// attachToHost does the work of [Install] for bluegreen.Start. It takes the registries from dubbo-go's
// own configuration, at the moment when dubbo-go is about to connect to them.
func attachToHost(host appHost) error {
	in, err := newInstalled(host.Tracer(), config{})
	if client := host.Tracer().Client(); errors.Is(err, ErrInstalled) && client.Process().Mode.HasOwnSource {
		client.Logger().Info("bluegreen: another App of this process has dubbo-go, so its calls do not follow the rules of this one")
		return nil
	}
	if err != nil {
		return err
	}
	in.stopLimit = host.StopLimit()
	in.registerExtensions()
	in.wrapRegistryProtocol(host)
	return nil
}

// wrapRegistryProtocol lets the adapter take over each registry just before dubbo-go connects to it. With a host, the
// adapter also creates the connections then, because bluegreen.Start runs before dubbo-go has read its configuration.
// The timeouts of the client start with the first registry, see sdk.Opener.
func (in *Installed) wrapRegistryProtocol(host appHost) {
	found := &registryInterceptor{Protocol: protocol.GetProtocol(), adapter: in, host: host}
	if host != nil && host.NeedsNacos() {
		found.prepareSearch()
	}
	extension.SetProtocol(constant.RegistryProtocol, func() base.Protocol { return found })
}

// registryInterceptor wraps dubbo-go's registry protocol. Every reference and every service reaches its registry
// through it.
type registryInterceptor struct {
	base.Protocol
	adapter *Installed
	host    appHost // nil: Install has created the connections

	mu             sync.Mutex // held while the SDK takes over a registry, or looks for the rules
	search         rulesSearch
	hasServer      atomic.Bool // a server has begun to start
	hasExportedAll atomic.Bool // a server has exported the services of the program
}

var (
	_ base.RegistryUnregisterer     = (*registryInterceptor)(nil)
	_ dubboregistry.RegistryFactory = (*registryInterceptor)(nil)
)

// Refer implements dubbo-go's protocol.
func (f *registryInterceptor) Refer(url *common.URL) base.Invoker {
	if err := f.interceptRegistry(url, f.search.addReference); err != nil {
		f.adapter.tracer.Client().Process().Fail(err)
		return failingInvoker{base.NewBaseInvoker(url), err}
	}
	invoker := f.Protocol.Refer(url)
	f.adapter.checkCallerRegistry(url)
	if invoker != nil {
		f.adapter.endWithTest(invoker.Destroy)
	}
	return invoker
}

// failingInvoker stands for a reference whose registry cannot be used. dubbo-go does not check for a nil invoker, so a
// call before the end of the process would panic.
type failingInvoker struct {
	base.Invoker
	err error
}

// Invoke implements base.Invoker.
func (i failingInvoker) Invoke(context.Context, base.Invocation) result.Result {
	return &result.RPCResult{Err: i.err}
}

// Export implements dubbo-go's protocol.
func (f *registryInterceptor) Export(invoker base.Invoker) base.Exporter {
	f.noticeServer()
	f.adapter.bypass.recordExport(invoker.GetURL())
	if err := f.interceptRegistry(invoker.GetURL(), f.search.addService); err != nil {
		f.adapter.tracer.Client().Process().Fail(err)
		return nil
	}
	exporter := f.Protocol.Export(invoker)
	f.adapter.checkProviderRegistry(invoker.GetURL())
	return exporter
}

// UnregisterRegistries implements base.RegistryUnregisterer.
func (f *registryInterceptor) UnregisterRegistries() {
	if u, ok := f.Protocol.(base.RegistryUnregisterer); ok {
		u.UnregisterRegistries()
	}
}

// GetRegistries implements registry.RegistryFactory. dubbo-go registers applications through it.
func (f *registryInterceptor) GetRegistries() []dubboregistry.Registry { return dubboRegistries() }

// interceptRegistry puts the SDK in front of a registry. It does nothing for a registry that is not Nacos, or that
// Install has not got. addToSearch receives url while the process looks for its rules.
func (f *registryInterceptor) interceptRegistry(url *common.URL, addToSearch func(*common.URL) (isDue bool)) error {
	if !isNacos(url) {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.locateRules(url, addToSearch); err != nil {
		return err
	}
	r := registryFromURL(url)
	if known := f.adapter.connectionOf(r); known != nil {
		return known.share(f.adapter, url)
	}
	if f.host == nil {
		return nil
	}
	c, err := r.nacosConfig()
	if err == nil {
		c, err = f.host.AddRegistry(c)
	}
	if err != nil {
		return err
	}
	r.TLS, r.Scheme, r.RAM = c.TLS, c.Scheme, c.RAM
	if err := f.adapter.connect(r, url, nil); err != nil {
		return err
	}
	if !f.host.NeedsNacos() {
		f.adapter.awaitRules()
	}
	return nil
}

// registryFromURL returns the registry that a dubbo-go URL describes.
func registryFromURL(url *common.URL) Registry { return Registry(settings.FromURL(url)) }
