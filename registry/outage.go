package registry

import (
	"context"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/network"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// After an outage of Nacos, providers register again one by one. A caller that reconnects earlier
// may see only one colour for a moment, and its requests would then change their colour. For some
// time after this process has lost Nacos itself, it therefore keeps a colour in the lists of its
// subscribers even if all its instances are missing. This applies to colours of an active channel
// that are not out, and only to instances that accept connections.
const (
	connectionCheckInterval = time.Second            // between two checks whether Nacos is available
	outageGracePeriod       = 30 * time.Second       // how long an outage counts after its end
	maxColorRetention       = 10 * time.Second       // how long a colour is retained while Nacos is available
	probeInterval           = time.Second            // between two checks of the retained instances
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

// instancesLostInOutage returns the instances that disappeared in the new list although they should be there. It
// returns nil unless there was an outage recently.
func (n *Naming) instancesLostInOutage(before, list []model.Instance) []model.Instance {
	if n.timeSinceOutage() >= outageGracePeriod {
		return nil
	}
	return instancesOfLostColors(n.client.Rules(), before, list)
}

// instancesOfLostColors returns the instances of those colours that are completely missing in the new list,
// although their channel is active and they are not out. Until the process has read the rules from their
// source, that may be true of each colour.
func instancesOfLostColors(rules *sdk.Rules, before, list []model.Instance) (lost []model.Instance) {
	type side struct {
		service string
		color   sdk.Color
	}
	sideOf := func(i model.Instance) side {
		color, _ := sdk.ParseColor(i.Metadata[KeyColor])
		return side{i.Metadata[KeyService], color}
	}
	present := map[side]bool{}
	for _, i := range list {
		present[sideOf(i)] = true
	}
	for _, i := range before {
		s := sideOf(i)
		if s.color == sdk.Neutral || present[s] {
			continue
		}
		isIn := rules.ActiveChannel(s.service) != nil && rules.StageOf(s.service, s.color) >= sdk.Registered
		if isIn || rules.Origin() != sdk.FromSource {
			lost = append(lost, i)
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
	c, err := network.Dial(ctx, net.JoinHostPort(i.Ip, strconv.FormatUint(i.Port, 10)))
	if err != nil {
		return false
	}
	_ = c.Close()
	return true
}
