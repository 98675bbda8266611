package rpc

import (
	"context"
	"fmt"
	"slices"
	"strings"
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

	"github.com/bluegreen-go/bluegreen/internal/process/mode"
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
	clientShutdownName = "bluegreenClientShutdown"
	providerFilterName = "bluegreenProvider"
	handlerFilterName  = "bluegreenHandler"
	healthFilterName   = "bluegreenHealth"
)

// Installed is the installed adapter.
type Installed struct {
	tracer              *tracing.Tracer
	routers             *routerFactory
	providedInterfaces  providedInterfaces
	discoversRegistries bool // attachToHost installed the adapter: it takes registries over when dubbo-go connects to them

	reportLossOnce        sync.Once
	reportListenErrorOnce sync.Once
	metadataWriter        *workaround.MetadataWriter
	registrations         registrationQueue

	useRoutingShortcut bool                // see EnvShortcut
	isInTest           bool                // the stop leaves dubbo-go usable for the next test
	earlyReferences    []private.Reference // those from before the adapter

	mu                     sync.Mutex
	namingClients          []*registry.Naming
	controlledRegistries   []Registry // the registries of namingClients, in the same order
	registrationBlockedErr error      // reason to refuse all registrations; nil: they are allowed
	uninstallSteps         []func()

	exportedServices atomic.Int32 // number of services that this process offers
	hasBegunExport   atomic.Bool  // dubbo-go has begun to start a server for one of them
	weight           atomic.Value // string: the provider's weight, as dubbo-go registers it for interfaces
	runningHandlers  atomic.Int64 // number of running handlers

	callbacksDone  <-chan struct{} // see workaround.SkipLoaderCallback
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
	if mode.Of(tracer.Client()).IsLocal {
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
		if err := in.interceptRegistry(r, cfg.namingOptions); err != nil {
			return nil, err
		}
	}
	in.registerExtensions()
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
	if err := in.takeDubbo(); err != nil {
		return nil, err
	}
	private.Library.IsKnownOrWarn(tracer.Client().Logger())
	in.earlyReferences = watchEarlyClients(tracer.Client())
	// dubbo-go's signal handler calls os.Exit, so deferred functions of the program may not run. With
	// registry-type "all", it removes only one of the two registrations.
	graceful_shutdown.Init(append(cfg.shutdownOptions, graceful_shutdown.WithoutInternalSignal(), in.captureShutdownConfig)...)
	in.callbacksDone = workaround.SkipLoaderCallback(tracer.Client().Logger())
	in.metadataWriter = workaround.RetryMetadataWrites(tracer.Client())
	workaround.ReadBackMetadata()
	lostcontext.Of(tracer.Client()).AddServer(lostcontext.Server{HasRequest: isIncomingCall, Decisions: decisionsInAttachments})
	tracer.Client().OnShutdown(stopphase.Deregister, "dubbo-go probes", in.failProbes)
	tracer.Client().OnShutdown(sdk.StopRPC, "dubbo-go", in.stop)
	in.watchListeners()
	return in, nil
}

// interceptRegistry puts the SDK between dubbo-go and a registry that dubbo-go has not connected to yet.
func (in *Installed) interceptRegistry(r Registry, opts []registry.Option) error {
	n, err := r.createPooledClient(in, opts)
	if err != nil {
		return fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.namingClients, in.controlledRegistries = append(in.namingClients, n), append(in.controlledRegistries, r)
	if in.registrationBlockedErr != nil {
		n.Refuse(in.registrationBlockedErr)
	}
	return nil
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
	extension.SetFilter(clientShutdownName, func() filter.Filter {
		next, _ := extension.GetFilter(constant.GracefulShutdownConsumerFilterKey)
		return &clientFilter{tracer: in.tracer, next: next}
	})
	extension.SetFilter(providerFilterName, func() filter.Filter { return newProviderFilter(in.tracer, &in.runningHandlers) })
	extension.SetFilter(handlerFilterName, func() filter.Filter { return &handlerFilter{tracer: in.tracer} })
	extension.SetFilter(healthFilterName, func() filter.Filter { return &healthFilter{isStopping: &in.isStopping} })
	hash := &workaround.ConsistentHash{}
	extension.SetLoadbalance(constant.LoadBalanceKeyConsistentHashing, func() loadbalance.LoadBalance { return hash })
	tags := workaround.TagSource(in.routers.classifier.tagOf)
	extension.SetProtocol(protocolwrapper.FILTER, func() base.Protocol {
		return listenerProtocol{tags.RestoreInProtocol(workaround.NewConnectionClosingProtocol(in.reportLoss)), in}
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
	in.checkReference(url)
	in.adoptShutdownSettings(url)
	url.SetParam(constant.ReferenceFilterKey, clientFilters(url.GetParam(constant.ReferenceFilterKey, "")))
}

// clientFilters adds the client filter at the front of a list of filters. dubbo-go's shutdown
// filter is the first in the list unless the program configures another order. It then runs inside
// the client filter, see [peer].
func clientFilters(list string) string {
	if rest, found := strings.CutPrefix(list+",", constant.GracefulShutdownConsumerFilterKey+","); found {
		return joinFilterNames(clientShutdownName, strings.TrimSuffix(rest, ","))
	}
	return joinFilterNames(clientFilterName, list)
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
		time.AfterFunc(registrationDeadline, in.logIfRegistrationBypassed)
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
	for _, n := range in.namingClients {
		n.Refuse(err)
	}
	in.mu.Unlock()
	in.tracer.Client().Logger().Error("bluegreen: refusing to register", "error", err)
}

// registrationDeadline is the time after the first export within which a registration must have passed
// through the SDK's naming client.
const registrationDeadline = 10 * time.Second

func (in *Installed) logIfRegistrationBypassed() {
	if in.isInTest && in.isStopping.Load() {
		return
	}
	if in.metadataWriter.IsWriting() {
		time.AfterFunc(registrationDeadline, in.logIfRegistrationBypassed)
		return
	}
	if err := in.Verify(); err != nil && in.registrations.listeners.Failure() == nil { // that failure is in the log already
		in.tracer.Client().Logger().Error("bluegreen: " + err.Error())
		in.tracer.Client().Recheck()
	}
}

// Verify checks that the SDK controls the registrations of this process. It returns nil if the
// process offers no services.
//
// It returns [ErrNotOwned] if no registration has passed through the SDK; the error names the
// registries that dubbo-go uses instead. It returns [ErrSimplified] if a registry drops the SDK's
// keys, and another error if a server cannot listen.
//
// dubbo-go registers a moment after the server starts to listen, and Verify returns an error until
// then: repeat the call for some seconds. If the error remains, a release cannot drain this
// process.
func (in *Installed) Verify() error {
	if in.exportedServices.Load() == 0 {
		return nil
	}
	if err := in.registrations.listeners.Failure(); err != nil {
		return err
	}
	for _, n := range in.Naming() {
		if n.Status().Writes > 0 {
			return nil
		}
	}
	if err := in.rejectSimplifiedRegistry(); err != nil {
		return err
	}
	return in.registryBypassedError(registriesInUse())
}

// blockers implements sdk.Part for the routers and for the control of registrations.
func (in *Installed) blockers(ch *sdk.Channel) []string {
	blind := in.routers.blockers(ch, in.areListsVerified)
	if !ch.Has(in.tracer.Client().Identity().Service) {
		return blind
	}
	if err := in.registrations.listeners.Failure(); err != nil {
		return append(blind, err.Error())
	}
	if in.Verify() != nil {
		blind = append(blind, wiretext.RegistryNotOwned)
	}
	return blind
}

// Naming returns the SDK's naming clients, in the order of the registries.
func (in *Installed) Naming() []*registry.Naming {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clip(in.namingClients)
}

// registries returns the registries that the SDK controls.
func (in *Installed) registries() []Registry {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clip(in.controlledRegistries)
}

// providerWeight returns the provider's weight as dubbo-go writes it. It returns "" before the first
// service is exported, and in a process without a colour, where dubbo-go's own record contains the
// weight.
func (in *Installed) providerWeight() string {
	weight, _ := in.weight.Load().(string)
	return weight
}
