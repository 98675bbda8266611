package bggrpc

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
	Serve(func() error) error
}

// process contains what the servers and connections of a process share.
type process struct {
	app          App
	tracer       *tracing.Tracer
	client       *sdk.Client
	census       *census.Recorder
	callStarter  route.Starter
	stop         *serverStop
	healthChecks healthcheck.List

	registerWithClientOnce sync.Once

	isRenewingConnection atomic.Bool // see handlePlainCaller

	needsBaggage       atomic.Bool  // Nacos has listed an instance without this package
	longestCallTimeout atomic.Int64 // the longest time that a call was given, as a time.Duration
	calledMethods      sync.Map     // the called methods, as keys
	sharedRequests     sync.Map     // *sharedRequest, by transportStream
	dnsResolvers       sync.Map     // *dnsResolver, as keys

	mu                 sync.Mutex
	subscriptions      map[directory.Location]*recordSubscription
	resolvers          map[*nacosResolver]bool
	providedInterfaces map[string][]string // the provided methods, by interface
	calledInterfaces   map[string]bool
}

// processOf returns the shared data of a process, and creates them at the first call.
func processOf(app App) *process {
	client := app.Tracer().Client()
	recorder := census.Of(client.Process())
	checks, _ := healthcheck.Of(client.Process()) // bluegreen.Start has returned the error
	p := client.Process().GRPC.Get(func() *process {
		return &process{
			app: app, tracer: app.Tracer(), client: client, census: recorder, stop: newServerStop(), healthChecks: checks,
			subscriptions: map[directory.Location]*recordSubscription{}, resolvers: map[*nacosResolver]bool{},
			providedInterfaces: map[string][]string{}, calledInterfaces: map[string]bool{},
		}
	})
	p.registerWithClientOnce.Do(func() {
		lostcontext.Of(client.Process()).AddServer(lostcontext.Server{HasRequest: isIncomingCall, Decisions: p.decisionsOfIncomingCall})
		p.stop.addHooks(client)
		client.AddPart("rpc", p) // control reads the client timeout of every RPC framework under this name
		client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(p.inventory)))
		client.AddPart(inventory.UnresolvedSection, sdk.SectionFunc(p.unresolvedReferences))
	})
	return p
}

var (
	_ sdk.Observer    = (*process)(nil)
	_ sdk.SectionPart = (*process)(nil)
)

// Behind implements sdk.Part. It returns the colours for which a connection is not ready.
func (p *process) Behind(ch *sdk.Channel) (blockers []sdk.Blocker) {
	for _, r := range p.activeResolvers() {
		blockers = append(blockers, r.blockers(ch)...)
	}
	for r := range p.dnsResolvers.Range {
		blockers = append(blockers, r.(*dnsResolver).blockers(ch)...)
	}
	return message.SortedSet(blockers)
}

// Observe implements sdk.Observer.
func (p *process) Observe() (seen sdk.Sights) {
	for _, r := range p.activeResolvers() {
		if v := r.instanceList.View(); v != nil {
			v.Sights(&seen, func(in *instance) (string, bool) { return in.address, true })
		}
	}
	return seen
}

func (p *process) activeResolvers() []*nacosResolver {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.resolvers))
}

// Control assumes defaultTimeout for every caller, and waits for no call longer than maxTimeout.
const (
	defaultTimeout = 3 * time.Second
	maxTimeout     = 20 * time.Second
)

// Section implements sdk.SectionPart. It tells control how long a call can last.
func (p *process) Section() any {
	if timeout := time.Duration(p.longestCallTimeout.Load()); timeout > 0 {
		return struct{ ClientTimeout time.Duration }{timeout}
	}
	return nil
}

// recordCall adds the interface and the timeout of a call to the report. grpc-go has no list of
// either, so the process learns them from its calls.
func (p *process) recordCall(ctx context.Context, method string) {
	if _, isKnown := p.calledMethods.Load(method); !isKnown {
		p.calledMethods.Store(strings.Clone(method), nil)
		if !isBuiltinGRPCMethod(method) {
			p.addReference(interfaceOf(method))
		}
	}
	deadline, ok := ctx.Deadline()
	if !ok {
		return
	}
	// Whole seconds limit the number of reports.
	timeout := (min(time.Until(deadline), maxTimeout) + time.Second - 1).Truncate(time.Second)
	for known := p.longestCallTimeout.Load(); timeout > max(defaultTimeout, time.Duration(known)); known = p.longestCallTimeout.Load() {
		if p.longestCallTimeout.CompareAndSwap(known, int64(timeout)) {
			p.client.Recheck()
		}
	}
}

func (p *process) addReference(name string) {
	p.mu.Lock()
	isKnown := p.calledInterfaces[name]
	p.calledInterfaces[name] = true
	p.mu.Unlock()
	if !isKnown {
		p.client.Recheck()
	}
}

func (p *process) inventory() inventory.Inventory {
	p.mu.Lock()
	defer p.mu.Unlock()
	return inventory.Inventory{Interfaces: maps.Clone(p.providedInterfaces), References: slices.Sorted(maps.Keys(p.calledInterfaces))}
}

// unresolvedReferences returns the section with the records of open connections that have no instance.
func (p *process) unresolvedReferences() any {
	hasProvider := map[inventory.Reference]bool{}
	for _, r := range p.activeResolvers() {
		reference := inventory.Reference{Name: r.name, RegistryGroup: r.group}
		hasProvider[reference] = hasProvider[reference] || len(r.instanceList.All()) > 0
	}
	return inventory.Unresolved(hasProvider)
}
