package store

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	listConsumersTimeout = 10 * time.Second // for the question to the brokers
	maxListedPaths       = 4                // of the WebSockets of a service
	maxListedConsumers   = 20               // in a certificate
)

// uncoveredWork is the work on the hosts of a colour that no drain stops.
type uncoveredWork struct {
	descriptions   []message.Message
	consumerGroups []string // those with a consumer that is known to run
}

// findUncoveredWork returns the work on the hosts of the colour that no process reports.
func findUncoveredWork(ctx context.Context, op *operation, color sdk.Color) uncoveredWork {
	var all []message.Message
	sockets := map[string]background.Sockets{}
	hosts, own := map[string]bool{}, fleet.MatchColor(op.doc.Channel, color)
	for host := range op.registeredHosts.Of(color) {
		hosts[host] = true
	}
	op.roster.WithLock(func(r *roster.Roster) {
		for _, m := range r.Processes() {
			switch id := m.Report.Identity; {
			case !own(id):
			case m.Role != fleet.RoleSDK:
				hosts[id.Host] = hosts[id.Host] || m.Role == fleet.RoleInstance // a guard runs on another host than its instances
				all = append(all, warnExternalWork.New(id.Service))
			default:
				hosts[id.Host], hosts[m.Report.Address] = true, true
				sockets[id.Service] = addSockets(sockets[id.Service], &m.Report)
				if libraries := difference.UnwatchedLibraries(&m.Report); len(libraries) > 0 {
					all = append(all, warnNoWorker.New(id.Service, strings.Join(libraries, ", ")))
				}
			}
		}
	})
	all = append(all, describeSockets(sockets, op.doc.IsWithdrawn(color))...)
	slices.SortFunc(all, func(a, b message.Message) int { return strings.Compare(a.String(), b.String()) })
	consumers, groups := describeConsumersWithoutSDK(ctx, op, hosts)
	return uncoveredWork{append(slices.Compact(all), consumers...), groups}
}

func addSockets(sum background.Sockets, report *sdk.Report) background.Sockets {
	sections, _ := sdk.ReadSections[background.Sockets](report, background.SocketsSection) // an invalid section counts as missing
	for _, s := range sections {
		sum.Count, sum.Paths = sum.Count+s.Count, append(sum.Paths, s.Paths...)
	}
	return sum
}

// describeSockets names the WebSockets of each service whose handler has returned. No drain waits for them.
func describeSockets(byService map[string]background.Sockets, isWithdrawn bool) (all []message.Message) {
	end := warnWebSocketsStay.New()
	if isWithdrawn {
		end = warnWebSocketsClose.New(background.Grace)
	}
	for service, s := range byService {
		if paths := slices.Compact(slices.Sorted(slices.Values(s.Paths))); s.Count > 0 {
			all = append(all, warnWebSockets.New(service, s.Count, paths[:min(len(paths), maxListedPaths)], end))
		}
	}
	return all
}

// describeConsumersWithoutSDK describes the consumers without the SDK on the hosts, and says if some may be
// unknown. It also returns their groups.
func describeConsumersWithoutSDK(ctx context.Context, op *operation, hosts map[string]bool) (all []message.Message, groups []string) {
	if op.settings.ListConsumersWithoutSDK == nil {
		return []message.Message{warnNoBroker.New()}, nil
	}
	listCtx, cancel := context.WithTimeout(ctx, listConsumersTimeout)
	defer cancel()
	idsByGroup, err := op.settings.ListConsumersWithoutSDK(listCtx)
	consumers := fleet.ConsumersOnHosts(idsByGroup, hosts)
	for _, c := range consumers {
		all = append(all, warnForeignConsumer.New(c.ID, c.Group))
	}
	if more := len(all) - maxListedConsumers; more > 0 {
		all = append(all[:maxListedConsumers], warnMoreConsumers.New(more))
	}
	if err != nil {
		all = append(all, warnBrokersUnread.New(message.OfError(err).Abridge(strings.ReplaceAll(err.Error(), "\n", "; "))))
	}
	for _, text := range all {
		if ctx.Err() == nil { // an interrupted drain has no certificate
			op.Warn(textUncovered.New(text))
		}
	}
	groups = fleet.GroupsOf(consumers)
	return all, groups[:min(len(groups), maxListedConsumers)]
}
