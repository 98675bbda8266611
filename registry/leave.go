package registry

import (
	"maps"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// restoreDelay is the time in which all processes of a service read the weights of their peers, before the first one
// restores its own.
const restoreDelay = 500 * time.Millisecond

// membership is what a process knows of the channel of its service.
type membership struct {
	channel   *sdk.Channel // active or idle; nil: the service is in none
	restoreAt time.Time    // when the service restores its registered weights; zero while it has a channel
}

// isRestoring reports whether the registry may still show weights that the peers are giving up.
func (m *membership) isRestoring() bool { return time.Since(m.restoreAt) < visibilityDelay }

// followMembership gives up the weights of the rules when the service leaves its channel. Its next processes may lack
// the SDK, and would get almost no calls next to these weights.
//
// A process that kept its weight alone would get almost all calls. So all processes keep theirs if one cannot restore
// it. If one has missed the change, [Naming.adoptWeightsOfPeers] returns the others to its weight.
func (n *Naming) followMembership(reader *registryReader) {
	rules, left := n.client.Rules(), n.membership.channel
	if i := slices.IndexFunc(rules.Channels(), func(ch *sdk.Channel) bool { return ch.Has(n.id.Service) }); i >= 0 {
		n.membership = membership{channel: rules.Channels()[i]}
		return
	}
	n.membership.channel = nil
	if left == nil || n.id.Lane != "" || !n.usesRuleWeights.Load() {
		return
	}
	restoreAt := time.Now().Add(restoreDelay + turnOf(left, n.id.Service, rules.Jitter(n.id.Service)))
	if peer, isFound := n.findPeerThatKeepsWeight(reader); isFound {
		n.log.Warn("bluegreen: this instance keeps the weight of the last release, because an instance of its service cannot restore the registered weight; "+
			"release its guard, then add the service to a channel and remove it again", "ip", peer.Ip, "port", peer.Port)
		return
	}
	n.log.Info("bluegreen: this service has left its channel; restoring the registered weights", "channel", left.Name)
	n.membership.restoreAt = restoreAt
	n.usesRuleWeights.Store(false)
}

func (n *Naming) findPeerThatKeepsWeight(reader *registryReader) (model.Instance, bool) {
	n.mu.Lock()
	records := slices.Collect(maps.Values(n.records))
	n.mu.Unlock()
	for _, r := range records {
		list, _ := reader.list(r) // in doubt the process restores its weight: too few calls do less harm than too many
		for _, i := range list {
			if n.isWeightedPeer(i) && i.Metadata[keyRestores] == "" {
				return i, true
			}
		}
	}
	return model.Instance{}, false
}
