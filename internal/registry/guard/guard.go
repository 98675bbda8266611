package guard

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Registry gives access to the instances. [Admin] implements it. Its methods may be called
// concurrently.
type Registry interface {
	// List returns all instances of a service, including disabled ones.
	List(ctx context.Context, group, service string) ([]Instance, error)
	// Edit sets the values of the edit and nothing else.
	Edit(ctx context.Context, group, service string, e Edit) error
}

// Config describes the external instances that a [Guard] manages.
type Config struct {
	Group   string   // group of the service names; "" is the default group
	Records []string // names under which the service registers; empty: the service's own name
	// FindRecords, if set, replaces Records. It is called before each read, also concurrently, and must not block. The
	// guard ignores the instances in these records that belong to another service, see [Instance.Service].
	FindRecords func() []string
	// DubboRules, if set, makes a Java Dubbo service call its channel on its own colour during a release. That needs
	// instances that register their colour.
	DubboRules DubboRules
	// ColorOf returns the colour of an instance, or sdk.Neutral if it has none. If ColorOf is nil, the
	// instances register their colour as [registry.KeyColor].
	ColorOf func(Instance) sdk.Color
	// Poll is the interval at which the list is read; 0 means one second. An instance that starts
	// on a drained colour is visible to callers for at most this time.
	Poll time.Duration
	// FullWeight is the weight of the larger share; 0 means [registry.FullWeight].
	FullWeight int
	// AllowNeutral lets the process converge although there are instances without a colour. These
	// instances cannot be drained.
	AllowNeutral bool
	// Edited, if set, is called after each edit.
	Edited func(record string, e Edit)
	// Jitter replaces the random delay before the edits that follow a change of the rules. Its
	// argument is the current limit of the delay. It is for tests.
	Jitter func(limit time.Duration) time.Duration
}

// Guard keeps the external instances of one colour of one service in the state that the rules
// require. All methods may be called concurrently.
type Guard struct {
	client   *sdk.Client
	id       sdk.Identity
	registry Registry
	cfg      Config
	log      *slog.Logger

	wake        wake.Signal
	cancel      context.CancelFunc
	done        chan struct{}
	unsubscribe func()

	mu               sync.Mutex // guards the following fields
	lastAppliedState registry.State
	lastRoutedTo     []string      // the services in the last check of the rules for calls
	pendingReasons   []sdk.Blocker // reasons why the instances differ from applied
	writeCount       int64

	usesRuleWeights atomic.Bool // the weights follow the rules, even while no channel is active

	pages     atomic.Pointer[[instancelist.MaxPages]*instancelist.Page] // the instances, for the next report
	callRules callRules                                                 // used only by the loop
	processes processTracker                                            // used only by the loop

	edits            map[string]*instanceEdit // by record and address; used only by the loop
	deferredDisables map[string]bool          // by record and address
	warnedAddresses  map[string]bool          // addresses without a colour for which a warning was logged
	hasReconciled    bool                     // the guard has read and handled all instances once
}

// Start manages the instances of the client's service and colour until the client's Shutdown. They
// keep their state after that. Start makes no edits before the rules have been read. The client must have
// the version [sdk.Guarded], so that control takes the instances for the processes of the service.
func Start(client *sdk.Client, reg Registry, cfg Config) *Guard {
	id := client.Identity()
	if len(cfg.Records) == 0 {
		cfg.Records = []string{id.Service}
	}
	if cfg.Poll <= 0 {
		cfg.Poll = time.Second
	}
	if cfg.FullWeight <= 0 {
		cfg.FullWeight = registry.FullWeight
	}
	if cfg.Jitter == nil {
		cfg.Jitter = sdk.RandomDelay
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Guard{
		client: client, id: id, registry: reg, cfg: cfg, log: client.Logger(), wake: wake.NewSignal(), cancel: cancel, done: make(chan struct{}),
		pendingReasons: []sdk.Blocker{wiretext.GuardNotChecked.New()}, edits: map[string]*instanceEdit{}, deferredDisables: map[string]bool{}, warnedAddresses: map[string]bool{},
	}
	g.processes.service = id.Service
	if cfg.ColorOf == nil {
		g.callRules = callRules{store: cfg.DubboRules, log: g.log}
	}
	g.addReportPages()
	go g.loop(ctx)
	g.unsubscribe = client.Subscribe(func(*sdk.Rules) { g.wake.Notify() })
	client.AddPart("guard", sdk.PartFunc(g.blockers))
	client.OnShutdown(sdk.StopRPC, "guard", g.Shutdown)
	return g
}

// Writes returns the number of edits that were sent.
func (g *Guard) Writes() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.writeCount
}

// Shutdown stops the guard and waits for the current edit. The instances keep their state.
func (g *Guard) Shutdown(ctx context.Context) error {
	g.unsubscribe()
	g.cancel()
	select {
	case <-g.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("guard: %w", context.Cause(ctx))
	}
}

// loop runs the only goroutine that edits. After a change of the rules it waits one random delay
// for all instances. Nacos then sends the edits to callers in one push.
func (g *Guard) loop(ctx context.Context) {
	defer close(g.done)
	tick := time.NewTicker(g.cfg.Poll)
	defer tick.Stop()
	due := time.NewTimer(time.Hour)
	due.Stop() // until the rules change
	defer due.Stop()
	pending := false
	_, hadRules := g.wantedState()
	g.reconcile(ctx, true)
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.wake:
			want, _ := g.wantedState()
			isChange := hadRules && want != g.appliedState() // the first rules apply at once, whenever they arrive
			if isChange && !pending {
				pending = true
				due.Reset(g.cfg.Jitter(g.maxEditDelay(want)))
			}
			if hadRules {
				continue
			}
		case <-tick.C:
		case <-due.C:
			pending = false
		}
		if !hadRules {
			_, hadRules = g.wantedState()
		}
		g.reconcile(ctx, !pending)
	}
}

// wantedState returns the state that the instances should have now. ok is false if no rules have been
// read. In this case the instances must not be changed.
func (g *Guard) wantedState() (want registry.State, ok bool) {
	rules := g.client.Rules()
	origin := rules.Origin()
	want = registry.Wanted(rules, g.id, g.cfg.FullWeight)
	if want.Weight == 0 && g.usesRuleWeights.Load() {
		want.Weight, want.MetaWeight = g.cfg.FullWeight, g.cfg.FullWeight
	}
	return want, origin == sdk.FromSource || origin == sdk.FromFile
}

// maxInitialWeightWriteDelay limits the random delay before the first weights are set. Until a caller knows the
// weights of all instances, it sends all calls to those whose weights it knows.
const maxInitialWeightWriteDelay = 200 * time.Millisecond

// maxEditDelay returns the upper limit of the random delay before the next edits.
func (g *Guard) maxEditDelay(want registry.State) time.Duration {
	limit := g.client.Rules().Jitter(g.id.Service)
	if want.Weight > 0 && !g.usesRuleWeights.Load() {
		return min(limit, maxInitialWeightWriteDelay)
	}
	return limit
}

// addWeightsIfInUse adds the weights to the wanted state if one of the listed instances already has a weight
// from the rules. Weights stay set, and also apply to instances that start later.
func (g *Guard) addWeightsIfInUse(want registry.State, lists [][]Instance) registry.State {
	if want.Weight == 0 && slices.ContainsFunc(slices.Concat(lists...), Instance.hasModifiedWeight) {
		want.Weight, want.MetaWeight = g.cfg.FullWeight, g.cfg.FullWeight
	}
	if want.Weight > 0 {
		g.usesRuleWeights.Store(true)
	}
	return want
}

func (g *Guard) appliedState() registry.State {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lastAppliedState
}

// reconcile reads every record and edits the instances that differ from the wanted state. follow is
// false during the random delay after a change of the rules. In this case reconcile edits only
// instances that are new or that another client has changed, and applies the previous rules.
func (g *Guard) reconcile(ctx context.Context, follow bool) {
	want, ok := g.wantedState()
	if !ok {
		return
	}
	if !follow {
		if want = g.appliedState(); !want.Governed {
			return // no rules have been applied yet
		}
	}
	ch := g.client.Rules().ActiveChannel(g.id.Service)
	records, lists, err := g.readInstances(ctx)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		g.log.Warn("bluegreen: cannot list the external instances; check that Nacos answers and that this user may read the registry", "error", err)
		g.processes.observeFailure()
		g.reportProcesses()
		g.recordResult(want, ch, []sdk.Blocker{wiretext.GuardRegistryUnreadable.New()})
		return
	}
	want = g.addWeightsIfInUse(want, lists)
	plans := newPlans(want, g.id, lists, g.cfg.ColorOf)
	g.processes.observe(plans, time.Now())
	g.callRules.findOldDubbo(records, plans)
	g.reportProcesses()
	var open []sdk.Blocker
	own := 0
	seen := map[string]bool{}
	for n, plan := range plans {
		record := records[n]
		own += len(plan.Steps)
		for _, s := range plan.Steps {
			seen[record+" "+s.Instance.Address()] = true
			g.callRules.addInstance(record, s.Instance)
			s = g.applyRelease(ch, record, s)
			if found := g.reconcileInstance(ctx, record, s); found != "" {
				open = append(open, message.Text("guard: "+found+" "+s.Instance.Address()))
			}
		}
		for _, address := range plan.Uncoloured {
			seen[address] = true
		}
		open = append(open, g.warnAboutUncoloredInstances(plan)...)
	}
	g.hasReconciled = true
	g.forgetMissingInstances(seen)
	if own == 0 && want.Enabled && (ch == nil || ch.HasOn(g.id.Service, g.id.Color)) {
		open = append(open, wiretext.GuardNoInstance.New(message.Color(g.id.Color)))
	}
	open = append(open, g.callRules.reconcile(ctx, ch)...)
	g.recordResult(want, ch, open)
}

// readInstances returns the records of the service, and its instances in each of them.
func (g *Guard) readInstances(ctx context.Context) (records []string, lists [][]Instance, _ error) {
	records = g.cfg.Records
	if g.cfg.FindRecords != nil {
		records = g.cfg.FindRecords()
	}
	for _, record := range records {
		list, err := g.registry.List(ctx, g.cfg.Group, record)
		if err != nil {
			return nil, nil, fmt.Errorf("record %s: %w", record, err)
		}
		if g.cfg.FindRecords != nil {
			list = slices.DeleteFunc(list, func(i Instance) bool { return i.Service(record) != g.id.Service })
		}
		lists = append(lists, list)
	}
	return records, lists, nil
}

// warnAboutUncoloredInstances logs a warning for each instance without a colour, once.
func (g *Guard) warnAboutUncoloredInstances(p Plan) (open []sdk.Blocker) {
	for _, address := range p.Uncoloured {
		if !g.warnedAddresses[address] {
			g.warnedAddresses[address] = true
			g.log.Warn("bluegreen: an instance has no colour, so it is never drained", "service", g.id.Service, "instance", address)
		}
		if !g.cfg.AllowNeutral {
			open = append(open, wiretext.GuardNoColor.New(address))
		}
	}
	return open
}

// recordResult stores the result of a reconciliation. ch is nil between releases.
func (g *Guard) recordResult(want registry.State, ch *sdk.Channel, open []sdk.Blocker) {
	open = message.SortedSet(open)
	g.mu.Lock()
	changed := g.lastAppliedState != want || !slices.Equal(g.lastRoutedTo, routedServices(ch)) || !slices.Equal(g.pendingReasons, open)
	g.lastAppliedState, g.lastRoutedTo, g.pendingReasons = want, routedServices(ch), open
	g.mu.Unlock()
	if changed {
		g.client.Recheck()
	}
}

// blockers implements sdk.Part.
func (g *Guard) blockers(ch *sdk.Channel) []sdk.Blocker {
	if !ch.Has(g.id.Service) {
		return nil
	}
	want, ok := g.wantedState()
	g.mu.Lock()
	defer g.mu.Unlock()
	lacksRules := g.cfg.DubboRules != nil && ch.IsActive() && !slices.Equal(g.lastRoutedTo, ch.Services)
	if !ok || g.lastAppliedState != want || lacksRules {
		return []sdk.Blocker{wiretext.GuardPending.New()}
	}
	return g.pendingReasons
}
