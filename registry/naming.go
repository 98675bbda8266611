package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/process/readiness"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errRefused is returned if the server rejects a registration and a retry cannot help. The usual causes are
// a wrong password, a missing permission, and metadata of more than 1024 characters.
var errRefused = errors.New("refused by the registry")

// Naming is a naming client whose registrations follow the traffic rules. All methods may be called
// concurrently.
type Naming struct {
	naming_client.INamingClient // the decorated client

	client *sdk.Client
	id     sdk.Identity
	cfg    config
	log    *slog.Logger

	presenceHost           *presenceHost
	admission              *readiness.Admission
	reportReachedOnce      sync.Once   // see [subscriber.setReachedColors]
	reportAsProviderOnce   sync.Once   // reports the first registration
	writeMu                iolock.Lock // held during a write to the server, so that writes of one record keep their order
	mu                     sync.Mutex  // guards the following fields
	records                map[recordKey]*record
	closed                 bool
	stopped                chan struct{} // closed when Shutdown has finished
	stopErr                error         // result of Shutdown, valid after stopped is closed
	writes                 int64
	failedWrites           int64       // writes that the server did not confirm
	registrationBlockedErr error       // reason to refuse all registrations
	mayEnableWithoutRules  bool        // there are no rules and the other colour is not live: the process may be enabled
	lastUnavailableAt      time.Time   // when Nacos was last unavailable, or the first lists suggested that
	lastDisconnectedAt     time.Time   // when this process last had no connection
	isUnavailable          bool        // Nacos is unavailable now
	outageCount            int         // number of outages that have ended
	usesRuleWeights        atomic.Bool // the weights follow the rules, even while no channel is active
	isAwaitingProviders    atomic.Bool // see [Naming.awaitProviders]
	membership             membership  // only the write loop uses it
	connectionTimer        *time.Timer
	subs                   subscriptions
	saver                  listSaver
	presence               presenceState

	wake        wake.Signal
	cancel      context.CancelFunc
	done        chan struct{}
	unsubscribe func()
}

var _ naming_client.INamingClient = (*Naming)(nil)

// Decorate wraps the naming client that a framework registers with. The result follows the rules
// until [Naming.Shutdown], which the Shutdown of the SDK's client calls.
//
// Decorate starts one goroutine that writes the records and compares them with the registry, and,
// with [WithReader], one that verifies the lists that subscribers have received. Another one saves
// these lists next to the last-good file. Shutdown ends all of them. With its first registration, a process
// with a colour opens a TCP port, on which callers ask whether it has only lost Nacos.
// If inner comes directly from nacos-sdk-go, Decorate also repeats the registrations that Nacos
// refuses after a reconnect.
func Decorate(inner naming_client.INamingClient, client *sdk.Client, opts ...Option) *Naming {
	inner = naming.ExposeRefusals(inner)
	ctx, cancel := context.WithCancel(context.Background())
	n := &Naming{
		INamingClient: inner, client: client, id: client.Identity(), cfg: newConfig(opts), log: client.Logger(), presenceHost: presenceHostOf(client),
		subs: subscriptions{wake: wake.NewSignal()}, records: map[recordKey]*record{}, wake: wake.NewSignal(), cancel: cancel, done: make(chan struct{}), stopped: make(chan struct{}),
	}
	n.admission = client.Process().Readiness.NewAdmission()
	n.mu.Lock() // until pulse is set
	n.connectionTimer = time.AfterFunc(connectionCheckInterval, n.checkConnection)
	n.mu.Unlock()
	go n.writeLoop(ctx)
	if n.cfg.reader != nil {
		go n.verifyLoop(ctx)
	}
	n.startSavingLists(ctx)
	n.unsubscribe = client.Subscribe(func(*sdk.Rules) { n.wake.Notify(); n.saver.changed.Notify() })
	client.AddPart("registry", sdk.PartFunc(func(ch *sdk.Channel) []sdk.Blocker { return append(n.blockers(ch), n.subs.pendingBlockers()...) }))
	client.Process().Readiness.Add(n.checkReadiness)
	client.Process().Readiness.AddForStart(n.checkFirstLists)
	client.OnShutdown(stopphase.Deregister, "registry", n.Shutdown)
	return n
}

// Refuse makes all later registrations fail with err. It is for a process that must not start.
func (n *Naming) Refuse(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.registrationBlockedErr = err
}

// wantedState returns the state that the records should have now.
func (n *Naming) wantedState() State {
	rules := n.client.Rules()
	s := Wanted(rules, n.id, n.cfg.fullWeight)
	if s.Governed && s.Weight == 0 && n.usesRuleWeights.Load() {
		s.Weight, s.MetaWeight = n.cfg.fullWeight, n.cfg.fullWeight
	}
	if rules.Origin() == sdk.Assumed && !n.mayEnableWithoutRules || n.isAwaitingProviders.Load() {
		s.Enabled = false
	}
	return s
}

// RegisterInstance registers an instance in the state that the rules require. If the server is
// unreachable or its refusal is not final, it returns success and registers the instance later. So a
// process can start during an outage, and while Nacos throttles requests. While Nacos rejects the login,
// it blocks for about 20 s before it fails. If Nacos gives such a final refusal only later, for 20 s, and has
// accepted no registration of this client, [sdk.Client.Run] ends the process.
func (n *Naming) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	if !isProviderService(param.ServiceName) {
		return refusal.Retry(context.Background(), func() (bool, error) { return n.INamingClient.RegisterInstance(param) })
	}
	return n.register(&record{service: param.ServiceName, group: param.GroupName, singleParam: &param})
}

// BatchRegisterInstance registers several instances in the state that the rules require.
func (n *Naming) BatchRegisterInstance(param vo.BatchRegisterInstanceParam) (bool, error) {
	if !isProviderService(param.ServiceName) {
		return refusal.Retry(context.Background(), func() (bool, error) { return n.INamingClient.BatchRegisterInstance(param) })
	}
	return n.register(&record{service: param.ServiceName, group: param.GroupName, batchParam: &param})
}

// UpdateInstance registers the instance again with the values of param, in the state that the rules
// require.
func (n *Naming) UpdateInstance(param vo.UpdateInstanceParam) (bool, error) {
	return n.RegisterInstance(vo.RegisterInstanceParam(param))
}

// DeregisterInstance removes the record. Later changes of the rules do not register it again.
func (n *Naming) DeregisterInstance(param vo.DeregisterInstanceParam) (bool, error) {
	n.writeMu.Lock()
	defer n.writeMu.Unlock()
	n.mu.Lock()
	_, known := n.records[newRecordKey(param.GroupName, param.ServiceName)]
	delete(n.records, newRecordKey(param.GroupName, param.ServiceName))
	if known && n.presence.deregistered != nil {
		n.presence.deregistered[newRecordKey(param.GroupName, param.ServiceName)] = true
	}
	gone := n.closed && !known
	n.mu.Unlock()
	if gone {
		return true, nil // Shutdown has already removed it
	}
	return refusal.Retry(context.Background(), func() (bool, error) { return n.INamingClient.DeregisterInstance(param) })
}

// CloseClient does nothing, because the connection carries the records of the whole process.
// Shutdown does not close the connection either. To close it, close the decorated client after
// Shutdown.
func (n *Naming) CloseClient() {}

func newRecordKey(group, service string) recordKey {
	if group == "" {
		group = "DEFAULT_GROUP"
	}
	return recordKey{group, service}
}

func (n *Naming) registerOnce(r *record) (bool, error) {
	n.writeMu.Lock()
	defer n.writeMu.Unlock()
	n.mu.Lock()
	if n.registrationBlockedErr != nil || n.closed {
		err := n.registrationBlockedErr
		n.mu.Unlock()
		if err == nil {
			err = errors.New("bluegreen: registry is shut down")
		}
		return false, err
	}
	before := n.records[newRecordKey(r.group, r.service)]
	if r.mustNotReplaceExisting && before != nil && before != r {
		n.mu.Unlock()
		return false, ErrRegistered
	}
	n.records[newRecordKey(r.group, r.service)] = r
	want := n.wantedState()
	if before != nil && before.mayBeEnabled { // the loop disables it after it has checked the other colour
		want.Enabled, r.isDisableDeferred = true, before.isDisableDeferred
	}
	isStarting := before == nil || before == r || before.blocksReadiness
	n.mu.Unlock()
	err := n.sendRecord(r, want)
	if err != nil {
		err = n.deferOrFailRegistration(r, err, isStarting)
	}
	if err == nil { // control now expects the registry to list this process
		n.reportAsProviderOnce.Do(func() { n.client.AddPart(inventory.RecordsSection, sdk.SectionFunc(n.recordsSection)) })
	}
	n.wake.Notify()
	return err == nil, err
}

// sendRecord writes a record. The caller must hold n.writeMu.
//
// A connection to Nacos has one slot per service. Each registration replaces the previous one, and
// the update of a single instance would replace a whole batch, so sendRecord always writes all instances
// of the record. A write that returns an error may still take effect: nacos-sdk-go (v2.3.6) stores
// the registration before it sends the request, and sends it again after a reconnect.
func (n *Naming) sendRecord(r *record, want State) (err error) {
	params := r.params(n.id, want)
	n.admission.Begin()
	var ok bool
	if r.singleParam != nil {
		ok, err = n.INamingClient.RegisterInstance(params[0])
	} else {
		ok, err = n.INamingClient.BatchRegisterInstance(vo.BatchRegisterInstanceParam{
			ServiceName: r.batchParam.ServiceName, GroupName: r.batchParam.GroupName, Instances: params,
		})
	}
	err = explainRefusal(refusal.OfWrite(ok, err), params[0])
	n.recordAdmission(r, err)
	n.mu.Lock()
	n.writes++
	r.writtenAt = time.Now()
	r.isConfirmed = err == nil
	r.writeErr = err
	r.mayBeEnabled = want.Enabled || r.mayBeEnabled && !r.isConfirmed
	r.mayHaveRuleState = want.Governed || r.mayHaveRuleState && !r.isConfirmed
	if want.setsWeights() {
		n.usesRuleWeights.Store(true)
	}
	if r.isConfirmed && r.sentState != want {
		r.edits.recordChange(r.sentState)
	}
	if r.isConfirmed {
		r.sentState, r.isDisableDeferred, r.isRegistrationPending = want, r.isDisableDeferred && want.Enabled, false
		r.blocksReadiness = false
	} else {
		n.failedWrites++
	}
	n.mu.Unlock()
	n.client.Recheck()
	return err
}

// Shutdown stops following the rules, waits for the current write, and removes all records. Later
// registrations fail. Later calls of Shutdown wait for the first call and return its result.
func (n *Naming) Shutdown(ctx context.Context) error {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		select {
		case <-n.stopped:
			return n.stopErr
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	n.closed = true
	records := n.records
	n.records = map[recordKey]*record{}
	n.connectionTimer.Stop()
	if n.presence.remove != nil {
		n.presence.remove()
	}
	n.mu.Unlock()
	n.stopErr = n.deregisterAll(ctx, records)
	close(n.stopped)
	return n.stopErr
}

// deregisterAll stops following the rules and removes the records.
func (n *Naming) deregisterAll(ctx context.Context, records map[recordKey]*record) error {
	n.unsubscribe()
	n.cancel()
	finished := make(chan error, 1)
	go func() {
		<-n.done
		n.writeMu.Lock()
		defer n.writeMu.Unlock()
		var errs []error
		for _, r := range records {
			errs = append(errs, n.deregister(ctx, r))
		}
		n.saver.running.Wait()
		finished <- errors.Join(errs...)
	}()
	select {
	case err := <-finished:
		if len(records) > 0 {
			pause.For(ctx, n.cfg.deregisterWait)
		}
		return err
	case <-ctx.Done():
		return fmt.Errorf("deregistration: %w", context.Cause(ctx))
	}
}

func (n *Naming) deregister(ctx context.Context, r *record) error {
	p := r.params(n.id, State{})[0]
	err := refusal.OfWrite(refusal.Retry(ctx, func() (bool, error) {
		return n.INamingClient.DeregisterInstance(vo.DeregisterInstanceParam{
			Ip: p.Ip, Port: p.Port, Cluster: p.ClusterName, ServiceName: r.service, GroupName: r.group, Ephemeral: true,
		})
	}))
	if refusal.ClassOf(err) != refusal.None {
		err = fmt.Errorf("%w: %w", errRefused, err)
	}
	if err != nil {
		return fmt.Errorf("failed to deregister service %s: %w", r.service, err)
	}
	return nil
}

// blockers implements sdk.Part. It reports records that are not yet in the state that the rules
// require.
func (n *Naming) blockers(ch *sdk.Channel) []sdk.Blocker {
	if !ch.Has(n.id.Service) {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	want := n.wantedState()
	if !want.Governed {
		return nil
	}
	for _, r := range n.records {
		switch {
		case r.isDisableDeferred:
			return []sdk.Blocker{wiretext.RegistryDeferred.New()}
		case !r.isConfirmed || r.sentState != want || n.isAwaitingProviders.Load():
			return append([]sdk.Blocker{wiretext.RegistryPending.New()}, refusalBlockers(r.writeErr)...)
		case r.edits.isBeingDeleted():
			return []sdk.Blocker{wiretext.RegistryOverridden.New(), wiretext.RegistryDeletingEdit.New()}
		case r.driftDescription != "":
			return []sdk.Blocker{wiretext.RegistryOverridden.New()}
		}
	}
	return nil
}

// recordsSection returns the section of the report that tells control which records to read, and
// which of them an edit overrides.
func (n *Naming) recordsSection() any {
	n.mu.Lock()
	defer n.mu.Unlock()
	groups := map[string][]string{}
	var addresses []string
	var edited inventory.Instance
	for key, r := range n.records {
		groups[key.group] = append(groups[key.group], key.service)
		for _, p := range r.registeredParams() {
			addresses = append(addresses, addressOf(p))
		}
		if r.edits.needsOperator() && key.service > edited.Record {
			edited = inventory.Instance{Record: key.service, Address: r.driftAddress}
		}
	}
	section := inventory.NewRecords(n.cfg.namespace, groups, addresses)
	section.Edited = edited
	return section
}
