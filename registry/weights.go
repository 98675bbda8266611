package registry

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Until a channel of its service is active, a process keeps the weights that it registered with,
// like the instances without the SDK. By default, dubbo-go 3.3.3 registers the weight 0 by
// interface and 1 by application: an instance with weight 100 next to them gets all calls. For the
// same reason:
//
//   - All processes of a service set their first weights at nearly the same time, so that the
//     registry sends them to callers in one push. The services of a channel take turns, to spread
//     the writes.
//   - A process keeps its weights when the channel is no longer active. When the service leaves
//     the channel, all its processes restore the registered weights together, see leave.go.
//   - A process that starts next to others with weights sets its own at once. The others have
//     their weights from an earlier release, or from an SDK version that did not yet keep the
//     registered weights.
//   - An instance of [Follow] without a weight takes that of the others, because registrars have
//     different defaults: 100 in Kratos and go-zero, 1 in Spring Cloud.

// maxInitialWeightWriteDelay limits the random delay before the first weights are written. Nacos collects changes
// for 500 ms before it sends them to callers.
const maxInitialWeightWriteDelay = 200 * time.Millisecond

// writeDelay returns the fixed part of the delay before the next writes, and the upper limit of its
// random part.
func (n *Naming) writeDelay() (fixed, limit time.Duration) {
	rules := n.client.Rules()
	limit = rules.Jitter(n.id.Service)
	if n.membership.isRestoring() {
		return max(0, time.Until(n.membership.restoreAt)), min(limit, maxInitialWeightWriteDelay)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.wantedState().setsWeights() {
		for _, r := range n.records {
			if r.isConfirmed && !r.sentState.setsWeights() {
				random := min(limit, maxInitialWeightWriteDelay)
				if !r.sentState.Enabled { // the process is starting
					return 0, random
				}
				return n.initialWeightWriteOffset(rules, limit-random), random
			}
		}
	}
	for _, r := range n.records {
		if r.isConfirmed && r.isRegistrationPending { // it has taken the weight of its peers
			return 0, min(limit, maxInitialWeightWriteDelay)
		}
	}
	return 0, limit
}

// initialWeightWriteOffset returns the time within a period at which this service sets its first weights.
func (n *Naming) initialWeightWriteOffset(rules *sdk.Rules, period time.Duration) time.Duration {
	ch := rules.ActiveChannel(n.id.Service)
	if ch == nil || n.usesRuleWeights.Load() {
		return 0
	}
	return turnOf(ch, n.id.Service, period)
}

// turnOf returns the time within a period at which all processes of a service write their weights.
func turnOf(ch *sdk.Channel, service string, period time.Duration) time.Duration {
	return period * time.Duration(slices.Index(ch.Services, service)) / time.Duration(len(ch.Services))
}

// adoptWeightsOfPeers makes this process set its weights if another process of its service has weights and
// this one has none. It ignores disabled records.
func (n *Naming) adoptWeightsOfPeers(reader *registryReader) {
	if n.membership.isRestoring() {
		return
	}
	n.mu.Lock()
	var own []*record
	if want := n.wantedState(); (want.Enabled || !want.Governed) && !want.setsWeights() {
		for _, r := range n.records {
			if (want.Governed || r.takesPeerWeight) && r.isConfirmed && !r.hasCheckedPeerWeights && r.params(n.id, State{})[0].Weight <= 1 {
				r.hasCheckedPeerWeights = true
				own = append(own, r)
			}
		}
	}
	n.mu.Unlock()
	for _, r := range own {
		list, err := reader.list(r)
		if err != nil {
			continue // reconcile repeats the comparison later
		}
		if r.takesPeerWeight {
			n.takePeerWeight(r, list)
			continue
		}
		for _, i := range list {
			if n.isWeightedPeer(i) {
				n.log.Info("bluegreen: other processes of this service use weights from the traffic rules; setting this instance's weight to match", "service", r.service, "weight", i.Weight)
				n.usesRuleWeights.Store(true)
				return
			}
		}
	}
}

// isWeightedPeer reports whether an instance is a process of this service with a colour that has set
// its weight.
func (n *Naming) isWeightedPeer(i model.Instance) bool {
	color, err := sdk.ParseColor(i.Metadata[KeyColor])
	return err == nil && color != sdk.Neutral && cmp.Or(i.Metadata[KeyService], n.id.Service) == n.id.Service && i.Enable && i.Weight > 1
}

// takePeerWeight gives a record the weight of the other instances in its list.
func (n *Naming) takePeerWeight(r *record, list []model.Instance) {
	weight := usualWeight(list)
	if weight <= 1 {
		return
	}
	n.log.Info("bluegreen: setting this instance's weight to that of the other instances", "service", r.service, "weight", weight)
	n.mu.Lock()
	defer n.mu.Unlock()
	r.peerWeight.Store(weight)
	r.isRegistrationPending = true
}

// usualWeight returns the median weight of the enabled instances; 0 if there are none. It leaves out
// instances with the SDK and the weight 1, which may be about to take a weight themselves.
func usualWeight(list []model.Instance) int64 {
	var weights []float64
	for _, i := range list {
		if i.Enable && i.Weight > 0 && (i.Weight > 1 || i.Metadata[KeyService] == "") {
			weights = append(weights, i.Weight)
		}
	}
	if len(weights) == 0 {
		return 0
	}
	slices.Sort(weights)
	return int64(math.Round(weights[len(weights)/2]))
}
