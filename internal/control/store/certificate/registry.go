package certificate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Adapters in a process report.
const (
	providerCapability = "provider" // the process has registered a service
	guardCapability    = "guard"    // the process represents external instances
)

// UnregisteredServiceBlockers returns the services that have registered processes, but no instance in the
// registry that was read. The processes then use another registry, and an empty result of this one
// proves nothing.
func UnregisteredServiceBlockers(r *fleet.Roster, ch *sdk.Channel) (blockers []fleet.Blocker) {
	instances := r.RegisteredHosts()
	if instances == nil {
		return nil
	}
	providers := map[string]int{}
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		if fleet.MatchWaived(ch)(m.Report.Identity) {
			continue // it may crash before it registers
		}
		if id := m.Report.Identity; fleet.IsColorServing(ch, id.Color) && !m.Report.Leaving && slices.Contains(m.Report.Caps, providerCapability) {
			providers[fleet.ServiceColorKey(id)]++
		}
	}
	for _, svc := range ch.Services {
		blue, green := sdk.Identity{Service: svc, Color: sdk.Blue}, sdk.Identity{Service: svc, Color: sdk.Green}
		if instances[fleet.ServiceColorKey(blue)]+instances[fleet.ServiceColorKey(green)] > 0 {
			continue
		}
		for _, of := range []sdk.Identity{blue, green} {
			if n := providers[fleet.ServiceColorKey(of)]; n > 0 {
				blockers = append(blockers, fleet.NewBlocker(of, KindUnregistered, msgWrongRegistry.New(n)))
			}
		}
	}
	return blockers
}

// UnreportedInstanceBlockers compares the last read of the registry with the reports. An instance without a
// process that reports can get calls, but its work is unknown.
func UnreportedInstanceBlockers(r *fleet.Roster, ch *sdk.Channel, color sdk.Color) (blockers []fleet.Blocker) {
	reporting, guarded := map[string]int{}, map[string]bool{}
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		key := fleet.ServiceColorKey(m.Report.Identity)
		reporting[key]++
		guarded[key] = guarded[key] || slices.Contains(m.Report.Caps, guardCapability) // one process represents many instances
	}
	for _, svc := range ch.Services {
		of := sdk.Identity{Service: svc, Color: color}
		key := fleet.ServiceColorKey(of)
		switch n := r.RegisteredHosts()[key]; {
		case ch.Release.Back && ch.IsWaived(svc, color):
		case n > 0 && !fleet.IsColorServing(ch, color):
			blockers = append(blockers, fleet.NewBlocker(of, KindUnreported, msgHostsStillEnabled.New(n)))
		case n > reporting[key] && !guarded[key]:
			blockers = append(blockers, fleet.NewBlocker(of, KindUnreported, msgFewerReportsThanHosts.New(n, reporting[key])))
		}
	}
	return blockers
}
