package registry

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// After an outage of Nacos, providers register again one by one. A caller that reconnects earlier sees only some of
// them. It would overload those, its requests could change their colour, and a second outage would make that last.
// So a process that has lost Nacos takes that as the reason for missing instances for some time, see retention.go.
const (
	connectionCheckInterval = time.Second            // between two checks whether Nacos is available
	outageGracePeriod       = 30 * time.Second       // how long an outage counts after its end
	probeTimeout            = 500 * time.Millisecond // for a connection
)

// checkConnection checks whether Nacos is available, stores the time of an outage, and schedules the next
// check.
func (n *Naming) checkConnection() {
	defer n.checkProviders()
	healthy := naming.IsConnected(n.INamingClient)
	n.mu.Lock()
	defer n.mu.Unlock()
	if !healthy {
		if !n.isUnavailable && !n.closed {
			n.log.Warn("bluegreen: the registry is unreachable; calls use the last known instances")
		}
		n.lastUnavailableAt, n.isUnavailable = time.Now(), true
		n.lastDisconnectedAt = n.lastUnavailableAt
	} else {
		if time.Since(n.lastUnavailableAt) < 2*connectionCheckInterval {
			n.subs.verifyAllSoon()
		}
		if n.isUnavailable { // a write may wait for this
			n.log.Info("bluegreen: the registry is reachable again")
			n.isUnavailable = false
			n.outageCount++
			n.wake.Notify()
		}
	}
	if !n.closed {
		n.connectionTimer.Reset(connectionCheckInterval)
	}
}

// timeSinceOutage returns for how long Nacos has been available; centuries if it has never failed.
func (n *Naming) timeSinceOutage() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Since(n.lastUnavailableAt)
}

// previousList is what a subscriber has before a new list arrives.
type previousList struct {
	delivered []model.Instance
	retained  []model.Instance // the delivered instances that the registry has not listed
	pushedAt  time.Time        // when the registry has listed the others
}

// instancesLostInOutage returns the instances that the new list lacks because of a recent outage. An instance that
// has registered again and then left is stopping, so it counts only if its whole colour is missing.
func (n *Naming) instancesLostInOutage(before previousList, list []model.Instance) []model.Instance {
	if n.timeSinceOutage() >= outageGracePeriod {
		return nil
	}
	unconfirmed := before.retained
	n.mu.Lock()
	if before.pushedAt.Before(n.lastDisconnectedAt) {
		unconfirmed = before.delivered
	}
	n.mu.Unlock()
	rules := n.client.Rules()
	lost := instancesOfLostColors(rules, before.delivered, list)
	isIncluded := map[string]bool{}
	for _, in := range slices.Concat(list, lost) {
		isIncluded[dialAddress(in)] = true
	}
	for _, in := range unconfirmed {
		if !isIncluded[dialAddress(in)] && !isOut(rules, in) {
			lost = append(lost, in)
		}
	}
	return lost
}

// isOut reports whether the rules have taken the colour of an instance out of the registry.
func isOut(rules *sdk.Rules, in model.Instance) bool {
	color, _ := sdk.ParseColor(in.Metadata[KeyColor])
	ch := rules.ActiveChannel(in.Metadata[KeyService])
	return ch != nil && color != sdk.Neutral && ch.StageOf(color) < sdk.Registered
}

func dialAddress(in model.Instance) string {
	return net.JoinHostPort(in.Ip, strconv.FormatUint(in.Port, 10))
}

// instancesOfLostColors returns the instances of those colours that are completely missing in the new list,
// although their channel is active and they are not out. Until the process has read the rules from their
// source, that may be true of each colour.
func instancesOfLostColors(rules *sdk.Rules, before, list []model.Instance) (lost []model.Instance) {
	isPresent := map[serviceColor]bool{}
	for _, in := range list {
		isPresent[serviceColorOf(in)] = true
	}
	for _, in := range before {
		s := serviceColorOf(in)
		mayBeOutdated := s.color != sdk.Neutral && rules.Origin() != sdk.FromSource
		if !isPresent[s] && (s.isInRelease(rules) || mayBeOutdated) {
			lost = append(lost, in)
		}
	}
	return lost
}

// reachableInstances returns the instances for which dial succeeds.
func reachableInstances(list []model.Instance, dial func(model.Instance) bool) (alive []model.Instance) {
	ok := make([]bool, len(list))
	var wg sync.WaitGroup
	for i := range list {
		wg.Go(func() { ok[i] = dial(list[i]) })
	}
	wg.Wait()
	for i := range list {
		if ok[i] {
			alive = append(alive, list[i])
		}
	}
	return alive
}

// acceptsConnections reports whether an instance accepts a TCP connection. A stopped process refuses
// it or does not respond.
func acceptsConnections(i model.Instance) bool {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	c, err := network.Dial(ctx, dialAddress(i))
	if err != nil {
		return false
	}
	_ = c.Close()
	return true
}
