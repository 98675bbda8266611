package registry

import (
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// awaitProviders keeps a process disabled that has started during an outage without saved lists. It may
// reach Nacos before its providers do, and would fail the calls that it gets until then.
func (n *Naming) awaitProviders() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range n.records {
		if r.mayBeEnabled {
			return
		}
	}
	if !n.isAwaitingProviders.Swap(true) {
		n.lastUnavailableAt = time.Now()
	}
}

// awaitProvidersInRelease is for a process that starts just after an outage, which it has not seen. Without
// providers of its own colour, it would mix versions. A drained colour does not wait: its providers are disabled.
func (n *Naming) awaitProvidersInRelease() {
	rules := n.client.Rules()
	joinsRelease := rules.ActiveChannel(n.id.Service) != nil && rules.StageOf(n.id.Service, n.id.Color) >= sdk.Registered
	if joinsRelease && !n.subs.knowProviders() {
		n.awaitProviders()
	}
}

// checkProviders ends the wait when the providers are listed, or have had their time to register again.
func (n *Naming) checkProviders() {
	if n.isAwaitingProviders.Load() && (n.subs.knowProviders() || n.timeSinceOutage() >= emptyListDelay) {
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
