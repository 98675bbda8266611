package registry

import (
	"fmt"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// awaitProviders keeps a process disabled that has started during an outage without saved lists. It may
// reach Nacos before its providers do, and would fail the calls that it gets until then.
func (n *Naming) awaitProviders() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.mayBeEnabledLocked() && !n.isAwaitingProviders.Swap(true) {
		n.lastUnavailableAt = time.Now()
	}
}

// checkFirstLists returns an error while an outage of Nacos hides all providers of a service. The wait ends when
// the providers have had their time to register again, because a service may be absent on purpose.
func (n *Naming) checkFirstLists() error {
	for _, sub := range n.subs.all() {
		if !sub.beganWithoutList || sub.hasProvider.Load() {
			continue
		}
		if err := sub.pendingErr(); err != nil {
			return fmt.Errorf("no instance of %s is known, because Nacos has not answered: %w", sub.param.ServiceName, err)
		}
		if n.timeSinceOutage() < emptyListDelay {
			return fmt.Errorf("no instance of %s is known; Nacos has just returned, and providers have %v to register again", sub.param.ServiceName, emptyListDelay)
		}
	}
	return nil
}

// mayBeEnabled reports whether callers may already send requests to this process.
func (n *Naming) mayBeEnabled() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mayBeEnabledLocked()
}

func (n *Naming) mayBeEnabledLocked() bool {
	for _, r := range n.records {
		if r.mayBeEnabled {
			return true
		}
	}
	return false
}

// awaitProvidersInRelease is for a process that starts just after an outage, which it has not seen. It waits
// only for services of its channel, because others may be absent on purpose. A drained colour does not wait: its
// providers are disabled. Neither does dubbo-go, whose providers may be in another registry.
func (n *Naming) awaitProvidersInRelease() {
	ch := n.client.Rules().ActiveChannel(n.id.Service)
	if ch == nil || ch.StageOf(n.id.Color) < sdk.Registered {
		return
	}
	for service, isFound := range n.subs.providersByService() {
		if !isFound && service != n.id.Service && ch.Has(service) && !slices.Contains(ch.LackOf(n.id.Color).Services, service) {
			n.awaitProviders()
		}
	}
}

// providersByService reports for each service whether one of its default records has a provider for this process.
func (s *subscriptions) providersByService() map[string]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	isFound := map[string]bool{}
	for param, sub := range s.byParam {
		service := recordname.Service(param.ServiceName)
		isFound[service] = isFound[service] || sub.hasProvider.Load()
	}
	return isFound
}

// checkProviders ends the wait when the providers are listed, or have had their time to register again.
func (n *Naming) checkProviders() {
	if !n.isAwaitingProviders.Load() {
		return
	}
	hasWaitedEnough := n.timeSinceOutage() >= emptyListDelay && len(n.subs.pendingBlockers()) == 0
	if hasWaitedEnough || n.subs.knowProviders() {
		n.isAwaitingProviders.Store(false)
		n.wake.Notify()
		n.client.Recheck()
	}
}

// knowProviders reports whether the process has saved lists, or has seen a provider of each service.
func (s *subscriptions) knowProviders() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	hasSaved, hasAll := false, true
	for _, sub := range s.byParam {
		hasSaved, hasAll = hasSaved || sub.saved != nil, hasAll && sub.hasProvider.Load()
	}
	return hasSaved || hasAll
}

// hasProviderFor reports whether a caller finds an instance without changing its colour.
func hasProviderFor(caller sdk.Color, list []model.Instance) bool {
	return slices.ContainsFunc(list, func(in model.Instance) bool {
		color, _ := sdk.ParseColor(in.Metadata[KeyColor])
		return color == caller || color == sdk.Neutral || caller == sdk.Neutral
	})
}
