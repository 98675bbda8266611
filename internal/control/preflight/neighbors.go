package preflight

import (
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// oldestNeighborSDK is the first version that counts its work by the colour of the sender.
const oldestNeighborSDK = "0.11.0"

var (
	textUnknownNeighbors = message.Declare("risk.unknown-neighbors",
		"the gate cannot see whether the new code harms these neighbours, because they have processes with an SDK before %s: %s")
	remedyUpgradeNeighbors = message.Declare("remedy.upgrade-neighbors", "upgrade the SDK in these services")
)

// findUnknownNeighbors finds the neighbours of the changed services whose SDK does not count the work of a colour.
func findUnknownNeighbors(s *Snapshot, c *Channel) []Finding {
	isChanged := func(service string) bool { return c.Has(service) && (s.Changes == nil || s.Changes(service)) }
	var unknown []string
	reports := s.reportsOf(c)
	for i := range reports {
		r, service := &reports[i], reports[i].Identity.Service
		mayBeNeighbor := !c.Has(service) || !isChanged(service) && len(r.Messages.Consumers) > 0
		if mayBeNeighbor && !r.Leaving && r.Identity.Lane == "" && isBeforeNeighborSDK(r) {
			unknown = append(unknown, service)
		}
	}
	if len(unknown) == 0 || s.Plan != nil && s.Plan.Health() == nil {
		return nil
	}
	changed := slices.DeleteFunc(slices.Clone(c.Services), func(service string) bool { return !isChanged(service) })
	neighbors := slices.DeleteFunc(reporting.ReadReach(reports).From(changed...), func(service string) bool { return !slices.Contains(unknown, service) })
	if len(neighbors) == 0 {
		return nil
	}
	return []Finding{{Text: textUnknownNeighbors.New(oldestNeighborSDK, strings.Join(neighbors, ", ")), Remedy: remedyUpgradeNeighbors.New()}}
}

func isBeforeNeighborSDK(r *sdk.Report) bool {
	return lacksVersion(r) || r.SDK != "" && semver.Compare("v"+r.SDK, "v"+oldestNeighborSDK) < 0
}
