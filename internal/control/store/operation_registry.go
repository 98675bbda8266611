package store

import (
	"context"
	"net"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReadRegistry reads the registry and records the hosts of its instances in the roster.
func (op *operation) ReadRegistry(ctx context.Context) error {
	if op.settings.ListInstances == nil {
		return nil
	}
	all, err := op.store.RegisteredInstances(ctx, op.doc.Services)
	if err != nil {
		return message.AboutChannel.NewError(op.doc.Name, err)
	}
	var hosts map[string]int
	op.listedAddresses, hosts = summarizeInstances(all)
	records := 0
	for _, list := range all {
		records += len(list)
		for _, i := range list {
			op.rememberHost(i.Color, hostOf(i))
		}
	}
	op.roster.WithLock(func(r *roster.Roster) {
		r.SetRegisteredHosts(hosts)
		r.RegisteredInstanceCount = records
	})
	return nil
}

// summarizeInstances returns the addresses of each service, and the number of hosts by service/colour.
func summarizeInstances(all map[string][]Instance) (addresses map[string][]string, hosts map[string]int) {
	addresses, hosts = map[string][]string{}, map[string]int{}
	isCounted := map[[2]string]bool{}
	for service, list := range all {
		for _, i := range list {
			addresses[service] = append(addresses[service], i.Address)
			key := service + "/" + i.Color.String()
			if place := [2]string{key, hostOf(i)}; !isCounted[place] {
				isCounted[place] = true
				hosts[key]++
			}
		}
	}
	return addresses, hosts
}

func hostOf(i Instance) string {
	if host, _, err := net.SplitHostPort(i.Address); err == nil {
		return host
	}
	return i.Address
}

// rememberHost records a host on which the registry has shown an instance of the colour. The registry
// hides it once the colour is out.
func (op *operation) rememberHost(color sdk.Color, host string) {
	if color == sdk.Neutral {
		return
	}
	if op.registeredHosts.Of(color) == nil {
		op.registeredHosts = op.registeredHosts.With(color, map[string]bool{})
	}
	op.registeredHosts.Of(color)[host] = true
}
