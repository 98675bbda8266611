package drain

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	listConsumersTimeout = 10 * time.Second // for the question to the brokers
	maxListedConsumers   = 20               // in a certificate
)

// describeUncoveredWork returns the work on the hosts of the colour that a certificate says nothing about.
func describeUncoveredWork(ctx context.Context, op *operation.Operation, color sdk.Color) (all []string) {
	hosts, own := map[string]bool{}, fleet.MatchColor(op.Doc.Channel, color)
	for host := range op.RegisteredHosts.Of(color) {
		hosts[host] = true
	}
	op.Roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			switch id := m.Report.Identity; {
			case !own(id):
			case id.Version == sdk.Guarded: // the process runs on another host than its instances
				all = append(all, "requests, consumers and jobs inside the external instances of "+id.Service)
			default:
				hosts[id.Host], hosts[m.Report.Address] = true, true
				if libraries := difference.UnwatchedLibraries(&m.Report); len(libraries) > 0 {
					all = append(all, fmt.Sprintf("any work that %s starts with %s, because it reports no worker", id.Service, strings.Join(libraries, ", ")))
				}
			}
		}
	})
	slices.Sort(all)
	return append(slices.Compact(all), describeConsumersWithoutSDK(ctx, op, hosts)...)
}

// describeConsumersWithoutSDK describes the consumers without the SDK on the hosts, and says if some may be
// unknown.
func describeConsumersWithoutSDK(ctx context.Context, op *operation.Operation, hosts map[string]bool) (all []string) {
	if op.Settings.ListConsumersWithoutSDK == nil {
		return []string{"message consumers without the SDK (no broker is configured, so they cannot be listed)"}
	}
	ctx, cancel := context.WithTimeout(ctx, listConsumersTimeout)
	defer cancel()
	groups, err := op.Settings.ListConsumersWithoutSDK(ctx)
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		for _, id := range groups[group] {
			if host, _, _ := strings.Cut(id, "@"); host != "" && hosts[host] {
				all = append(all, fmt.Sprintf("consumer %s of group %s has no SDK and still consumes on a host of the colour", id, group))
			}
		}
	}
	if more := len(all) - maxListedConsumers; more > 0 {
		all = append(all[:maxListedConsumers], fmt.Sprintf("%d more consumers without the SDK", more))
	}
	if err != nil {
		all = append(all, "message consumers without the SDK, because the brokers could not be queried: "+strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	for _, text := range all {
		op.Warn("not covered by the drain certificate: " + text)
	}
	return all
}
