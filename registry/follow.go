package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	firstRetryDelay              = time.Second // pause after the first failed write; doubled after each further one
	maxRetryDelay                = 30 * time.Second
	deferredDisableCheckInterval = 3 * time.Second // between two checks whether the other colour is live
	visibilityDelay              = 3 * time.Second // after a write, until the registry is expected to show it
)

// writeLoop runs the only goroutine that writes records after a change of the rules.
func (n *Naming) writeLoop(ctx context.Context) {
	defer close(n.done)
	reader := &registryReader{openDedicated: n.cfg.reader, fallbackClient: n.INamingClient}
	defer reader.close()
	tick := time.NewTicker(n.cfg.reconcileInterval)
	defer tick.Stop()
	due := time.NewTimer(time.Hour)
	due.Stop()
	defer due.Stop()
	verify := time.NewTimer(time.Hour)
	verify.Stop()
	defer verify.Stop()
	pending, bound := false, time.Duration(0) // bound: upper limit of the delay of the pending write
	var retry writeRetry
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.wake:
			n.enableIfNoRulesAndOtherColorDown(reader)
			n.followMembership(reader)
			n.adoptWeightsOfPeers(reader)
			n.cancelDeferredDisables()
			fixed, limit := n.writeDelay()
			if (!pending || retry.isObsolete(n.currentWriteConditions()) || retry.failures == 0 && fixed+limit < bound) && len(n.outdatedRecords()) > 0 {
				pending, bound, retry = true, fixed+limit, writeRetry{}
				due.Reset(fixed + n.cfg.jitter(limit))
			}
			continue
		case <-tick.C:
			n.reconcile(reader)
			n.scheduleRewrite(verify)
			if pending || len(n.outdatedRecords()) == 0 {
				continue
			}
		case <-verify.C:
			n.reconcile(reader)
			n.scheduleRewrite(verify)
			continue
		case <-due.C:
		}
		pending = false
		cause := n.currentWriteConditions()
		switch again := n.writeOutdatedRecords(ctx, reader); again {
		case 0:
			retry = writeRetry{}
			// nacos-sdk-go may repeat an older registration when it reconnects.
			verify.Reset(visibilityDelay + sdk.RandomDelay(visibilityDelay))
		case deferredDisableCheckInterval:
			pending, bound = true, 0
			due.Reset(deferredDisableCheckInterval)
		default:
			pending = true
			due.Reset(retry.recordFailure(cause))
		}
	}
}

// writeRetry counts the failed writes since the last successful one.
type writeRetry struct {
	failures   int
	conditions writeConditions
}

// writeConditions holds the conditions of a write. When they change, a failed write may succeed at once.
type writeConditions struct {
	wantedState State
	outageCount int // number of outages of the registry that have ended
}

func (n *Naming) currentWriteConditions() writeConditions {
	n.mu.Lock()
	defer n.mu.Unlock()
	return writeConditions{wantedState: n.wantedState(), outageCount: n.outageCount}
}

// recordFailure returns the delay before the next write.
func (r *writeRetry) recordFailure(c writeConditions) time.Duration {
	r.failures, r.conditions = r.failures+1, c
	return backoff.Policy{First: firstRetryDelay, Max: maxRetryDelay, Jitter: true}.Delay(r.failures - 1)
}

// isObsolete reports whether the rules have changed or an outage has ended since the failed write.
func (r *writeRetry) isObsolete(now writeConditions) bool {
	return r.failures > 0 && r.conditions != now
}

// outdatedRecords returns the records that differ from the wanted state.
func (n *Naming) outdatedRecords() (list []*record) {
	n.mu.Lock()
	defer n.mu.Unlock()
	want := n.wantedState()
	if n.closed {
		return nil
	}
	for _, r := range n.records {
		if r.isOutdated(want) {
			list = append(list, r)
		}
	}
	return list
}

// writeOutdatedRecords writes each outdated record once. It returns 0 if all records are up to date,
// deferredDisableCheckInterval if only deferred disables remain, and otherwise firstRetryDelay.
func (n *Naming) writeOutdatedRecords(ctx context.Context, reader *registryReader) (again time.Duration) {
	alone := false // a check found no live instance of the other colour; this is valid for all records
	for _, r := range n.outdatedRecords() {
		if ctx.Err() != nil {
			return 0
		}
		err := n.writeRecord(r, reader, alone)
		switch {
		case errors.Is(err, errDisableDeferred):
			alone = true
			if again == 0 {
				again = deferredDisableCheckInterval
			}
		case err != nil:
			r.logWrite(n.log, err)
			again = firstRetryDelay
		default:
			r.logWrite(n.log, nil)
		}
	}
	return again
}

var errDisableDeferred = errors.New("the other colour has no live instance")

// writeRecord writes the wanted state of a record. If this would disable the last live colour, the
// record stays enabled, and writeRecord returns errDisableDeferred. alone means that the other colour is known to
// have no live instance.
func (n *Naming) writeRecord(r *record, reader *registryReader, alone bool) error {
	n.mu.Lock()
	want := n.wantedState()
	isAsRegistered := r.isConfirmed && !r.sentState.Governed
	disables, confirmed := want.disables() && (r.mayBeEnabled || isAsRegistered), r.isConfirmed
	n.mu.Unlock()
	if disables && n.isRecordExclusiveToOwnColor(r) {
		alone = false
	} else if disables && !alone {
		lives, err := n.isOtherColorLive(reader, r)
		if err != nil {
			return fmt.Errorf("failed to list the other colour's instances before disabling this instance: %w", err)
		}
		alone = !lives
	}
	held := disables && alone
	if held {
		n.deferDisable(r)
		if confirmed {
			return errDisableDeferred
		}
	}
	n.writeMu.Lock()
	defer n.writeMu.Unlock()
	n.mu.Lock()
	current := n.records[newRecordKey(r.group, r.service)] == r && n.wantedState() == want && r.isOutdated(want)
	n.mu.Unlock()
	if !current {
		n.wake.Notify() // the record was deregistered or written in the meantime, or the rules have changed again
		return nil
	}
	want.Enabled = want.Enabled || held // a write without a response may have disabled it
	err := n.sendRecord(r, want)
	if err == nil && held {
		return errDisableDeferred
	}
	return err
}

// isRecordExclusiveToOwnColor reports whether the other colour lacks the service or the interface of a record on
// purpose. No instance of that colour will ever replace the record.
func (n *Naming) isRecordExclusiveToOwnColor(r *record) bool {
	lack := n.client.Rules().ActiveChannel(n.id.Service).LackOf(n.id.Color.Other())
	return slices.Contains(lack.Services, n.id.Service) ||
		slices.Contains(lack.Interfaces, inventory.InterfaceName(strings.TrimPrefix(r.service, "providers:")))
}

func (n *Naming) deferDisable(r *record) {
	n.mu.Lock()
	changed := !r.isDisableDeferred
	r.isDisableDeferred = true
	n.mu.Unlock()
	if changed {
		n.log.Error("bluegreen: this instance stays enabled: the other colour has no live instance", "service", r.service, "color", n.id.Color)
		n.client.Recheck()
	}
}

// cancelDeferredDisables drops the deferred disables when the rules want the records enabled. This may require no
// write.
func (n *Naming) cancelDeferredDisables() {
	n.mu.Lock()
	changed := false
	if !n.wantedState().disables() {
		for _, r := range n.records {
			changed = changed || r.isDisableDeferred
			r.isDisableDeferred = false
		}
	}
	n.mu.Unlock()
	if changed {
		n.client.Recheck()
	}
}

// enableIfNoRulesAndOtherColorDown enables a process that has never read any rules, if the other colour has no live
// instance. After an outage, that colour first gets time to register again.
func (n *Naming) enableIfNoRulesAndOtherColorDown(reader *registryReader) {
	n.mu.Lock()
	var one *record
	for _, r := range n.records {
		one = r
	}
	settled := n.mayEnableWithoutRules
	n.mu.Unlock()
	if settled || one == nil || n.client.Rules().Origin() != sdk.Assumed {
		return
	}
	lives, err := n.isOtherColorLive(reader, one)
	isDown := err == nil && !lives && n.timeSinceOutage() >= emptyListDelay
	n.mu.Lock()
	n.mayEnableWithoutRules = isDown
	n.mu.Unlock()
	if !isDown {
		n.log.Error("bluegreen: the traffic rules were never loaded and the other colour may be serving; this instance stays disabled", "service", n.id.Service)
	}
}

// reconcile compares the records with those that the registry shows to callers. It repairs each
// difference with one write. A difference that remains was made by another client.
func (n *Naming) reconcile(reader *registryReader) {
	n.wake.Notify()
	want := n.wantedState()
	n.mu.Lock()
	var settled []*record
	for _, r := range n.records {
		r.hasCheckedPeerWeights = false
		if r.isConfirmed && r.sentState == want && want.Governed && time.Since(r.writtenAt) >= visibilityDelay {
			settled = append(settled, r)
		}
	}
	n.mu.Unlock()
	for _, r := range settled {
		shown, err := reader.list(r)
		if err != nil {
			continue
		}
		var found, address string
		for _, sent := range r.params(n.id, want) {
			if found == "" {
				found, address = describeDrift(want, sent, shown), addressOf(sent)
			}
		}
		changed := n.recordDrift(r, want, found, address)
		n.deleteObsoleteEdits(reader, r, want, shown)
		if changed || found != "" {
			n.client.Recheck()
		}
	}
}

// recordDrift stores the difference of the instance at an address, and reports whether it has changed.
func (n *Naming) recordDrift(r *record, want State, found, address string) (changed bool) {
	n.mu.Lock()
	if r.sentState != want {
		n.mu.Unlock()
		return false // written in the meantime: the shown list is out of date
	}
	changed = r.driftDescription != found
	r.driftDescription = found
	r.driftAddress = address
	r.edits.recordComparison(found == "", r.isDriftRepaired)
	again := found != "" && (!r.isDriftRepaired || r.edits.claimRewriteIfDue(time.Now()))
	r.isDriftRepaired = found != ""
	if again {
		r.isConfirmed = false // write it once more
	}
	n.mu.Unlock()
	if changed {
		if found == "" {
			n.log.Info("bluegreen: the registry lists this instance with its registered values again", "service", r.service)
		} else {
			n.log.Warn("bluegreen: the registry's values for this instance differ from the registered ones; to undo an edit made in the Nacos console, run `bluegreen registry restore`", "service", r.service, "drift", found)
		}
	}
	if again {
		n.wake.Notify()
	}
	return changed
}

// describeDrift describes how the registry's list differs from the record that this process has sent; "" if
// it does not differ. The usual cause is an edit in the Nacos console. After a member of a Nacos
// cluster has died, the other members may also show the previous state of a process that has moved
// to them, for up to three minutes. In both cases the process reports "registry: overridden", and
// control waits.
func describeDrift(want State, sent vo.RegisterInstanceParam, shown []model.Instance) string {
	for _, i := range shown {
		if i.Ip != sent.Ip || i.Port != sent.Port {
			continue
		}
		switch {
		case !want.Enabled:
			return "the instance is disabled, but the registry lists it"
		case i.Weight != sent.Weight:
			return fmt.Sprintf("weight is %g, not %g", i.Weight, sent.Weight)
		case i.Metadata[weightMetadataKey] != sent.Metadata[weightMetadataKey]:
			return fmt.Sprintf("metadata weight is %q, not %q", i.Metadata[weightMetadataKey], sent.Metadata[weightMetadataKey])
		}
		return ""
	}
	if want.Enabled {
		return "the instance is enabled, but the registry does not list it"
	}
	return ""
}

// registryReader reads the registry, through a [Reader] if one is configured.
type registryReader struct {
	openDedicated   func() (Reader, error)
	fallbackClient  naming_client.INamingClient
	dedicatedReader Reader
}

// list returns the enabled instances of the record's service.
func (l *registryReader) list(r *record) ([]model.Instance, error) {
	return l.instances(r.group, r.service)
}

func (l *registryReader) instances(group, service string) ([]model.Instance, error) {
	if l.dedicatedReader == nil && l.openDedicated != nil {
		own, err := l.openDedicated()
		if err != nil {
			return nil, err
		}
		l.dedicatedReader = own
	}
	if l.dedicatedReader != nil {
		return l.dedicatedReader.Instances(group, service)
	}
	list, err := l.fallbackClient.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: service, GroupName: group})
	if err == nil && len(list) == 0 && isListingRefused(l.fallbackClient, group, service) {
		err = textInstancesUnlisted.NewError(service, refusal.ErrUnexplained)
	}
	return list, err
}

// isListingRefused reports whether the server refused to list a service. A client that hides
// refusals then returns an empty list of instances, and a service without a name.
func isListingRefused(client naming_client.INamingClient, group, service string) bool {
	s, err := client.GetService(vo.GetServiceParam{ServiceName: service, GroupName: group})
	return err == nil && s.Name == ""
}

func (l *registryReader) close() {
	if l.dedicatedReader != nil {
		l.dedicatedReader.Close()
		l.dedicatedReader = nil
	}
}
