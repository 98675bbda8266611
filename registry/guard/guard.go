package guard

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/instancelist"
	"github.com/bluegreen-go/bluegreen/internal/wake"
	"github.com/bluegreen-go/bluegreen/internal/wiretext"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// visibilityDelay is how long the list may still show the old values after an edit.
const visibilityDelay = 3 * time.Second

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
	pendingReasons   []string // reasons why the instances differ from applied
	writeCount       int64

	usesRuleWeights atomic.Bool // the weights follow the rules, even while no channel is active

	pages     atomic.Pointer[[instancelist.MaxPages]*instancelist.Page] // the instances, for the next report
	processes processTracker                                            // used only by the loop

	edits            map[string]*instanceEdit // by record and address; used only by the loop
	deferredDisables map[string]bool          // by record and address
	warnedAddresses  map[string]bool          // addresses without a colour for which a warning was logged
}

// instanceEdit is the state that this process has set for one instance.
type instanceEdit struct {
	sentEdit             Edit
	editedAt             time.Time // time of the edit
	wasRepaired          bool      // another client changed the instance again after a repair
	isDisabledExternally bool      // another client has disabled the instance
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
		pendingReasons: []string{wiretext.GuardNotChecked}, edits: map[string]*instanceEdit{}, deferredDisables: map[string]bool{}, warnedAddresses: map[string]bool{},
	}
	g.processes.service = id.Service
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
	due := time.NewTimer(0)
	defer due.Stop()
	pending, hadRules := true, false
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
	lists := make([][]Instance, len(g.cfg.Records))
	for n, record := range g.cfg.Records {
		list, err := g.registry.List(ctx, g.cfg.Group, record)
		if err != nil {
			if ctx.Err() != nil {
				return
			}
			g.log.Warn("bluegreen: cannot list the external instances", "record", record, "error", err)
			g.processes.observeFailure()
			g.reportProcesses()
			g.recordResult(want, []string{wiretext.GuardRegistryUnreadable})
			return
		}
		lists[n] = list
	}
	want = g.addWeightsIfInUse(want, lists)
	plans := NewPlans(want, g.id, lists, g.cfg.ColorOf)
	g.processes.observe(plans, time.Now())
	g.reportProcesses()
	ch := g.client.Rules().ActiveChannel(g.id.Service)
	var open []string
	own := 0
	seen := map[string]bool{}
	for n, plan := range plans {
		record := g.cfg.Records[n]
		own += len(plan.Steps)
		for _, s := range plan.Steps {
			seen[record+" "+s.Instance.Address()] = true
			s = g.applyRelease(ch, record, s)
			if found := g.reconcileInstance(ctx, record, s); found != "" {
				open = append(open, "guard: "+found+" "+s.Instance.Address())
			}
		}
		for _, address := range plan.Uncoloured {
			seen[address] = true
		}
		open = append(open, g.warnAboutUncoloredInstances(plan)...)
	}
	g.forgetMissingInstances(seen)
	if own == 0 && want.Enabled {
		open = append(open, "guard: no "+g.id.Color.String()+" instance")
	}
	g.recordResult(want, open)
}

// forgetMissingInstances deletes the state of all instances whose keys are not in seen. An instance that returns
// counts as new, because Nacos may have deleted the edit.
func (g *Guard) forgetMissingInstances(seen map[string]bool) {
	maps.DeleteFunc(g.edits, func(key string, _ *instanceEdit) bool { return !seen[key] })
	maps.DeleteFunc(g.deferredDisables, func(key string, _ bool) bool { return !seen[key] })
	maps.DeleteFunc(g.warnedAddresses, func(address string, _ bool) bool { return !seen[address] })
}

// reconcileInstance edits one instance according to the plan if necessary. It returns the reason why the
// instance is not yet up to date, or "".
func (g *Guard) reconcileInstance(ctx context.Context, record string, s Step) (open string) {
	key := record + " " + s.Instance.Address()
	t := g.edits[key]
	if t != nil {
		t.isDisabledExternally = t.isDisabledExternally && !s.Instance.Enabled // the client that disabled it must enable it again
		s.Edit.Enabled = s.Edit.Enabled && !t.isDisabledExternally
	}
	if g.setDisableDeferred(key, s.Held) {
		return "held"
	}
	switch {
	case s.Edit.matchesInstance(s.Instance):
		takenOut := t != nil && t.isDisabledExternally
		g.edits[key] = &instanceEdit{sentEdit: s.Edit, isDisabledExternally: takenOut}
		if takenOut {
			return disabledExternallyText
		}
		return ""
	case t != nil && t.sentEdit.equal(s.Edit):
		if time.Since(t.editedAt) < visibilityDelay {
			return "pending"
		}
		if t.sentEdit.Enabled && !s.Instance.Enabled {
			g.log.Warn("bluegreen: an external instance was disabled by another client", "record", record, "instance", s.Instance.Address())
			t.isDisabledExternally = true
			return disabledExternallyText
		}
		if t.wasRepaired {
			return "overridden"
		}
	}
	return g.write(ctx, record, s.Edit, t)
}

const disabledExternallyText = "disabled by another client:"

// setDisableDeferred stores whether disabling an instance is deferred, and returns that value.
func (g *Guard) setDisableDeferred(key string, held bool) bool {
	if held && !g.deferredDisables[key] {
		g.log.Error("bluegreen: an external instance stays enabled: the other colour has no live instance", "service", g.id.Service, "color", g.id.Color, "instance", key)
	}
	g.deferredDisables[key] = held
	return held
}

func (g *Guard) write(ctx context.Context, record string, e Edit, before *instanceEdit) (open string) {
	g.mu.Lock()
	g.writeCount++
	g.mu.Unlock()
	key := record + " " + e.Address()
	if err := g.registry.Edit(ctx, g.cfg.Group, record, e); err != nil {
		g.log.Warn("bluegreen: cannot edit an external instance", "record", record, "instance", e.Address(), "error", err)
		delete(g.edits, key)
		return "edit failed"
	}
	t := &instanceEdit{sentEdit: e, editedAt: time.Now()}
	if before != nil {
		t.wasRepaired = before.sentEdit.equal(e)
		t.isDisabledExternally = before.isDisabledExternally && !e.Enabled
	}
	g.edits[key] = t
	if g.cfg.Edited != nil {
		g.cfg.Edited(record, e)
	}
	return "pending"
}

// warnAboutUncoloredInstances logs a warning for each instance without a colour, once.
func (g *Guard) warnAboutUncoloredInstances(p Plan) (open []string) {
	for _, address := range p.Uncoloured {
		if !g.warnedAddresses[address] {
			g.warnedAddresses[address] = true
			g.log.Warn("bluegreen: an instance has no colour, so it is never drained", "service", g.id.Service, "instance", address)
		}
		if !g.cfg.AllowNeutral {
			open = append(open, "guard: no colour "+address)
		}
	}
	return open
}

func (g *Guard) recordResult(want registry.State, open []string) {
	slices.Sort(open)
	g.mu.Lock()
	changed := g.lastAppliedState != want || !slices.Equal(g.pendingReasons, open)
	g.lastAppliedState, g.pendingReasons = want, open
	g.mu.Unlock()
	if changed {
		g.client.Recheck()
	}
}

// blockers implements sdk.Part.
func (g *Guard) blockers(ch *sdk.Channel) []string {
	if !ch.Has(g.id.Service) {
		return nil
	}
	want, ok := g.wantedState()
	g.mu.Lock()
	defer g.mu.Unlock()
	if !ok || g.lastAppliedState != want {
		return []string{wiretext.GuardPending}
	}
	return g.pendingReasons
}
