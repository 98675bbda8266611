package operation

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReadRegistry reads the registry and records the hosts of its instances in the roster.
func (op *Operation) ReadRegistry(ctx context.Context) error {
	if op.Settings.ListInstances == nil {
		return nil
	}
	all, err := op.Storage.RegisteredInstances(ctx, op.Doc.Services)
	if err != nil {
		return fmt.Errorf("channel %s: %w", op.Doc.Name, err)
	}
	hosts, records := map[string][]string{}, 0
	op.ListedAddresses = map[string][]string{}
	for svc, list := range all {
		records += len(list)
		for _, i := range list {
			host, _, err := net.SplitHostPort(i.Address)
			if err != nil {
				host = i.Address
			}
			op.rememberHost(i.Color, host)
			op.ListedAddresses[svc] = append(op.ListedAddresses[svc], i.Address)
			if key := svc + "/" + i.Color.String(); !slices.Contains(hosts[key], host) {
				hosts[key] = append(hosts[key], host)
			}
		}
	}
	op.Roster.WithLock(func(r *roster.Roster) {
		count := map[string]int{}
		for key, list := range hosts {
			count[key] = len(list)
		}
		r.SetRegisteredHosts(count)
		r.RegisteredInstanceCount = records
	})
	return nil
}

// rememberHost records a host on which the registry has shown an instance of the colour. The registry
// hides it once the colour is out.
func (op *Operation) rememberHost(color sdk.Color, host string) {
	if color == sdk.Neutral {
		return
	}
	if op.RegisteredHosts.Of(color) == nil {
		op.RegisteredHosts = op.RegisteredHosts.With(color, map[string]bool{})
	}
	op.RegisteredHosts.Of(color)[host] = true
}
