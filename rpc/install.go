package rpc

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/cluster/cluster"
	"dubbo.apache.org/dubbo-go/v3/cluster/loadbalance"
	"dubbo.apache.org/dubbo-go/v3/cluster/router"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/filter"
	_ "dubbo.apache.org/dubbo-go/v3/filter/graceful_shutdown" // graceful_shutdown.Init needs its filters
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"
	_ "dubbo.apache.org/dubbo-go/v3/metadata/mapping/metadata" // provides the mapping that workaround.NewMapping wraps
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/protocolwrapper"
	_ "dubbo.apache.org/dubbo-go/v3/proxy/proxy_factory" // programs that import rpc may rely on its default factory

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Names of the SDK's parts in dubbo-go's extension maps.
const (
	extensionName      = "bluegreen"
	clientFilterName   = "bluegreenClient"
	providerFilterName = "bluegreenProvider"
	handlerFilterName  = "bluegreenHandler"
	healthFilterName   = "bluegreenHealth"
)

// Installed is the installed adapter.
type Installed struct {
	tracer             *tracing.Tracer
	routers            *routerFactory
	providedInterfaces providedInterfaces

	reportListenErrorOnce sync.Once
	metadataWriter        *workaround.MetadataWriter
	registrations         registrationQueue
	bypass                bypassCheck

	useRoutingShortcut bool                // see EnvShortcut
	isInTest           bool                // the stop leaves dubbo-go usable for the next test
	earlyReferences    []private.Reference // those from before the adapter

	mu                     sync.Mutex
	connections            []*connection
	registrationBlockedErr error // reason to refuse all registrations; nil: they are allowed
	uninstallSteps         []func()

	exportedServices atomic.Int32 // number of services that this process offers
	hasBegunExport   atomic.Bool  // dubbo-go has begun to start a server for one of them
	weight           atomic.Value // string: the provider's weight, as dubbo-go registers it for interfaces
	runningHandlers  atomic.Int64 // number of running handlers

	test           context.Context // ends when the App of a test has finished its calls
	endTest        context.CancelFunc
	isStopping     atomic.Bool
	stopLimit      time.Duration          // of the process; 0: unknown
	shutdownConfig *global.ShutdownConfig // mu guards its settings until isStopping is set
}

// Option configures [Install].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	shutdownOptions []graceful_shutdown.Option
	namingOptions   []registry.Option
}

// WithShutdown passes options to dubbo-go's graceful shutdown, such as its timeouts. They take
// precedence over the shutdown settings in the dubbo configuration, unless they have the default value.
func WithShutdown(opts ...graceful_shutdown.Option) Option {
	return optionFunc(func(c *config) { c.shutdownOptions = append(c.shutdownOptions, opts...) })
}

// WithRegistryOptions passes options to the naming clients that Install creates.
func WithRegistryOptions(opts ...registry.Option) Option {
	return optionFunc(func(c *config) { c.namingOptions = append(c.namingOptions, opts...) })
}

// Install connects the SDK with dubbo-go. registries lists the Nacos registries that dubbo-go will
// use, each exactly as in dubbo-go's configuration. Install waits up to 3 s for the rules, so that
// the first registration already follows them.
//
// Shutdown of the SDK's client also stops dubbo-go. The program must call it, because dubbo-go's
// own signal handler is off. Until then, a second call of Install returns [ErrInstalled]. For the
// tracer of a local App, Install changes nothing.
//
// A service imports this package and calls bluegreen.Start instead, which finds the registries itself.
// Call Install only if you need an [Option] or the returned [Installed]. Then pass
// bluegreen.WithoutAdapters to bluegreen.Start, and App.Tracer to Install.
func Install(tracer *tracing.Tracer, registries []Registry, opts ...Option) (*Installed, error) {
	if len(registries) == 0 {
		return nil, errNoRegistry
	}
	if tracer.Client().Process().Mode.IsLocal {
		return &Installed{tracer: tracer, routers: newRouterFactory(tracer)}, nil
	}
	cfg := config{}
	for _, o := range opts {
		o.apply(&cfg)
	}
	in, err := newInstalled(tracer, cfg)
	if err != nil {
		return nil, err
	}
	for _, r := range registries {
		if err := in.connect(r, r.url(), cfg.namingOptions); err != nil {
			return nil, err
		}
	}
	in.registerExtensions()
	in.wrapRegistryProtocol(nil)
	in.awaitRules()
	return in, nil
}

// newInstalled replaces dubbo-go's handling of shutdown. It returns [ErrInstalled] while another
// adapter runs.
func newInstalled(tracer *tracing.Tracer, cfg config) (*Installed, error) {
	useShortcut, err := isShortcutEnabled()
	if err != nil {
		return nil, err
	}
	in := &Installed{tracer: tracer, routers: newRouterFactory(tracer), useRoutingShortcut: useShortcut, isInTest: areTestsRunning()}
	in.test, in.endTest = context.WithCancel(context.Background())
	if err := in.takeDubbo(); err != nil {
		return nil, err
	}
	private.Library.IsKnownOrWarn(tracer.Client().Logger())
	in.earlyReferences = watchEarlyClients(tracer.Client())
	if private.HasExports() {
		in.reportBypass(errEarlyServer)
	}
	// dubbo-go's signal handler would stop its servers before the other parts of the process.
	graceful_shutdown.Init(append(cfg.shutdownOptions, graceful_shutdown.WithoutInternalSignal(), in.captureShutdownConfig)...)
	in.metadataWriter = workaround.RetryMetadataWrites(tracer.Client(), in.isInOutage)
	workaround.ReadBackMetadata()
	lostcontext.Of(tracer.Client().Process()).AddServer(lostcontext.Server{HasRequest: isIncomingCall, Decisions: decisionsInAttachments})
	tracer.Client().OnShutdown(stopphase.Deregister, "dubbo-go probes", in.failProbes)
	tracer.Client().OnShutdown(sdk.StopRPC, "dubbo-go", in.stop)
	in.watchListeners()
	return in, nil
}

// awaitRules waits a limited time for the rules, so that the first registration already follows
// them.
func (in *Installed) awaitRules() {
	client := in.tracer.Client()
	if err := client.WaitLoaded(context.Background()); err != nil {
		client.Logger().Warn("bluegreen: the traffic rules are not loaded; starting without them", "error", err)
	}
}

// registerExtensions registers the SDK's parts in dubbo-go's extension maps.
func (in *Installed) registerExtensions() {
	shared := &interceptor{tracer: in.tracer}
	cluster.SetClusterInterceptor(extensionName, func() cluster.Interceptor { return shared })
	// dubbo-go's own tag routing (dubbo.tag) cannot select the colour: callers without a tag never get
	// instances with one.
	extension.SetRouterFactory(extensionName, func() router.PriorityRouterFactory { return in.routers })
	extension.SetLoadbalance(LoadBalancer, func() loadbalance.LoadBalance { return &in.routers.balancer })
	in.routers.wrapRouterFactories()
	in.routers.installShortcut(in.useRoutingShortcut)
	extension.SetFilter(clientFilterName, func() filter.Filter { return &clientFilter{tracer: in.tracer} })
	extension.SetFilter(providerFilterName, func() filter.Filter { return newProviderFilter(in.tracer, &in.runningHandlers) })
	extension.SetFilter(handlerFilterName, func() filter.Filter { return &handlerFilter{tracer: in.tracer} })
	extension.SetFilter(healthFilterName, func() filter.Filter { return &healthFilter{isStopping: &in.isStopping, test: in.test} })
	hash := &workaround.ConsistentHash{}
	extension.SetLoadbalance(constant.LoadBalanceKeyConsistentHashing, func() loadbalance.LoadBalance { return hash })
	tags := workaround.TagSource(in.routers.classifier.tagOf)
	extension.SetProtocol(protocolwrapper.FILTER, func() base.Protocol {
		return listenerProtocol{tags.RestoreInProtocol(workaround.AwaitReplies(protocolwrapper.GetProtocol())), in}
	})
	extension.SetConfigPostProcessor(extensionName, in)
	names := workaround.NewMapping(extension.GetGlobalServiceNameMapping(), in.tracer.Client())
	extension.SetGlobalServiceNameMapping(func() mapping.ServiceNameMapping { return names })
	common.SetCompareURLEqualFunc(tags.RestoreInComparison(workaround.EqualIgnoringWeight(common.GetCompareURLEqualFunc())))
	workaround.PublishIDLMode()
	// By application, callers get only the parameters in IncludeKeys, and not the metadata of the
	// instance. By interface, they get the metadata.
	for _, key := range []string{registry.KeyService, registry.KeyColor, registry.KeyLane, registry.KeyVersion, registry.KeyProto, registry.KeyMark} {
		info.IncludeKeys.Add(key)
	}
	if id := in.tracer.Client().Identity(); id.Color != sdk.Neutral {
		// The metadata of an application are published only once, while the weight of the instance
		// follows the rules. Callers in Java prefer a weight in the metadata, so it must not be
		// there.
		info.IncludeKeys.Remove(constant.WeightKey)
	}
	in.tracer.Client().AddPart("rpc", adapterPart{in})
	in.tracer.Client().AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(in.providedInterfaces.inventory)))
	in.tracer.Client().AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(in.routers.inventory)))
	in.tracer.Client().AddPart(inventory.UnresolvedSection, sdk.SectionFunc(in.routers.unresolvedReferences))
}

// PostProcessReferenceConfig implements dubbo-go's config.ConfigPostProcessor.
func (in *Installed) PostProcessReferenceConfig(url *common.URL) {
	in.adoptShutdownSettings(url)
	url.SetParam(constant.ReferenceFilterKey, joinFilterNames(clientFilterName, url.GetParam(constant.ReferenceFilterKey, "")))
}

// builtinServices are the services that dubbo-go offers in addition to the program's own. Their calls
// do not count as requests: when a caller watches the health of a provider, this call lasts as long
// as the connection.
var builtinServices = map[string]bool{
	constant.HealthCheckServiceInterface: true, constant.ReflectionServiceInterface: true,
	constant.MetadataServiceName: true, constant.MetadataServiceV2Name: true,
}

// PostProcessServiceConfig implements dubbo-go's config.ConfigPostProcessor.
func (in *Installed) PostProcessServiceConfig(url *common.URL) {
	name := interfaceOfService(url)
	filters := url.GetParam(constant.ServiceFilterKey, "")
	if name == constant.HealthCheckServiceInterface {
		url.SetParam(constant.ServiceFilterKey, joinFilterNames(filters, healthFilterName))
	}
	if builtinServices[name] {
		return
	}
	in.adoptShutdownSettings(url)
	workaround.DropDefaultIDLMode(url)
	id := in.tracer.Client().Identity()
	url.SetParam(constant.ServiceFilterKey, providerFilters(filters))
	url.SetParam(registry.KeyService, id.Service)
	url.SetParam(registry.KeyProto, registry.Proto)
	url.SetParam(registry.KeyMark, "1")
	if id.Version != "" {
		url.SetParam(registry.KeyVersion, id.Version)
	}
	if id.Color != sdk.Neutral {
		url.SetParam(registry.KeyColor, id.Color.String())
	}
	if id.Lane != "" {
		addLane(url, id.Lane)
	}
	if id.Color != sdk.Neutral || id.Lane != "" {
		in.weight.Store(url.GetParam(constant.WeightKey, ""))
	}
	in.checkApplicationName(url.GetParam(constant.ApplicationKey, ""), id.Service)
	in.providedInterfaces.add(url)
	in.tracer.Client().Recheck()
	if in.exportedServices.Add(1) == 1 {
		in.warnOfShortStopLimit()
		time.AfterFunc(registrationDeadline, in.checkRegistration)
	}
}

func joinFilterNames(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + "," + b
}

// checkApplicationName refuses all registrations if dubbo-go's application name differs from the SDK's service
// name. dubbo-go's default name is no conflict: the instances have the service in their metadata.
func (in *Installed) checkApplicationName(application, service string) {
	if application == "" || application == constant.DefaultDubboApp || application == service {
		return
	}
	err := fmt.Errorf("%w: dubbo-go's application name is %q, but the SDK's service name is %q", sdk.ErrServiceNames, application, service)
	in.mu.Lock()
	in.registrationBlockedErr = err
	for _, c := range in.connections {
		c.naming.Refuse(err)
	}
	in.mu.Unlock()
	in.tracer.Client().Logger().Error("bluegreen: refusing to register", "error", err)
}

// blockers implements sdk.Part for the routers and for the control of registrations.
func (in *Installed) blockers(ch *sdk.Channel) []sdk.Blocker {
	blind := in.routers.blockers(ch, in.areListsVerified)
	if !ch.Has(in.tracer.Client().Identity().Service) {
		return blind
	}
	if err := in.registrations.listeners.Failure(); err != nil {
		return append(blind, message.OfError(err))
	}
	if in.Verify() != nil {
		blind = append(blind, wiretext.RegistryNotOwned.New())
	}
	return blind
}

// Naming returns the SDK's naming clients, in the order of the registries.
func (in *Installed) Naming() []*registry.Naming {
	in.mu.Lock()
	defer in.mu.Unlock()
	var all []*registry.Naming
	for _, c := range in.connections {
		all = append(all, c.naming)
	}
	return all
}

// providerWeight returns the provider's weight as dubbo-go writes it. It returns "" before the first
// service is exported, and in a process without a colour, where dubbo-go's own record contains the
// weight.
func (in *Installed) providerWeight() string {
	weight, _ := in.weight.Load().(string)
	return weight
}
