package registry

import (
	"cmp"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Until a channel of its service is active, a process keeps the weights that it registered with,
// like the instances without the SDK. By default, dubbo-go 3.3.2 registers the weight 0 by
// interface and 1 by application: an instance with weight 100 next to them gets all calls. For the
// same reason:
//
//   - All processes of a service set their first weights at nearly the same time, so that the
//     registry sends them to callers in one push.
//   - A process keeps its weights when the channel is no longer active.
//   - A process that starts next to others with weights sets its own at once. The others have
//     their weights from an earlier release, or from an SDK version that did not yet keep the
//     registered weights.

// firstWeights limits the random delay before the first weights are written. Nacos collects changes
// for 500 ms before it sends them to callers.
const firstWeights = 200 * time.Millisecond

// delayLimit returns the upper limit of the random delay before the next writes.
func (n *Naming) delayLimit() time.Duration {
	limit := n.client.Rules().Jitter(n.id.Service)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.wanted().weighs() {
		for _, r := range n.records {
			if r.confirmed && !r.sent.weighs() {
				return min(limit, firstWeights)
			}
		}
	}
	return limit
}

// joinWeights makes this process set its weights if another process of its service has weights and
// this one has none. It ignores disabled records.
func (n *Naming) joinWeights(reader *registryReader) {
	n.mu.Lock()
	var own []*record
	if want := n.wanted(); want.Enabled && want.Governed && !want.weighs() {
		for _, r := range n.records {
			if r.confirmed && !r.compared && r.params(n.id, State{})[0].Weight <= 1 {
				r.compared = true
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
		for _, i := range list {
			if n.isWeighted(i) {
				n.log.Info("bluegreen: taking the full weight, as other processes of the service have it", "service", r.service, "weight", i.Weight)
				n.weighted.Store(true)
				return
			}
		}
	}
}

// isWeighted reports whether an instance is a process of this service with a colour that has set
// its weight.
func (n *Naming) isWeighted(i model.Instance) bool {
	color, err := sdk.ParseColor(i.Metadata[KeyColor])
	return err == nil && color != sdk.Neutral && cmp.Or(i.Metadata[KeyService], n.id.Service) == n.id.Service && i.Enable && i.Weight > 1
}
