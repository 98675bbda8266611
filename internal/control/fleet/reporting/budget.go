// Package reporting decides which processes a release reads, and how much they report. Its functions are pure.
package reporting

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// budgetBytes is the aim for all reports in one Nacos group.
	budgetBytes = 4_700_000
	// stateBytes is the usual size of a report without counters. methodBytes is that of the names of its methods.
	stateBytes, methodBytes = 520, 700

	minBriefBytes, maxBriefBytes = 240, 600
	minWitnessBytes              = 2500

	// One in witnessRatio processes is a witness, within these limits. Each service and colour has at least one.
	witnessRatio               = 6
	minWitnesses, maxWitnesses = 32, 200

	// promptReportsPerSlot limits the prompt reports of the sample to 60 a second.
	promptReportsPerSlot = 300
)

// Allot returns [sdk.Channel.Reporting] for the next document. reports are those of the channel and its callers.
// It takes the unrelated services from scope.
func Allot(ch *sdk.Channel, reports []*sdk.Report, scope Scope) *sdk.Reporting {
	r := &sdk.Reporting{
		Processes: len(reports), WitnessBytes: outcome.MaxHistoryBytes, Sample: sampleSize(ch, reports),
		Unrelated: scope.Unrelated, UnrelatedProcesses: scope.Processes, UnrelatedJitter: scope.Jitter, Witnesses: maps.Clone(scope.Neighbors),
	}
	if len(reports) <= minWitnesses && !scope.hasLargeNeighbor() {
		return r
	}
	spare := budgetBytes/max(1, len(reports)+scope.Processes) - stateBytes
	r.BriefBytes = min(max(spare/2, minBriefBytes), maxBriefBytes)
	if len(reports) <= minWitnesses {
		return r
	}
	var witnesses int
	r.Witnesses, witnesses = chooseWitnesses(reports)
	maps.Copy(r.Witnesses, scope.Neighbors)
	left := spare*len(reports) - r.BriefBytes*(len(reports)-witnesses)
	r.WitnessBytes = min(max(left/witnesses-methodBytes, minWitnessBytes), outcome.MaxHistoryBytes)
	return r
}

// chooseWitnesses returns [sdk.Reporting.Witnesses] and their number.
func chooseWitnesses(reports []*sdk.Report) (highest map[string]int, count int) {
	groups := map[string][]int{}
	for _, r := range reports {
		if key := fleet.ServiceColorKey(r.Identity); !r.Leaving && r.Identity.Lane == "" {
			groups[key] = append(groups[key], outcome.Rank(r.Identity.Boot))
		}
	}
	wanted, least := min(max(len(reports)/witnessRatio, minWitnesses), maxWitnesses), 2
	if least*len(groups) > maxWitnesses {
		least = 1
	}
	highest = map[string]int{}
	for key, ranks := range groups {
		n := min(max(least, len(ranks)*wanted/len(reports)), len(ranks))
		if count += n; n < len(ranks) {
			slices.Sort(ranks)
			highest[key] = ranks[n-1]
		}
	}
	return highest, max(1, count)
}

// sampleSize returns [sdk.Reporting.Sample]. At a small share, few processes see the new code in one slot, so
// all of them can report it.
func sampleSize(ch *sdk.Channel, reports []*sdk.Report) int {
	trial := ch.Release.Trial
	if trial == sdk.Neutral {
		return 0
	}
	rates, senders := map[string]float64{}, map[string]float64{}
	for _, r := range reports {
		id := &r.Identity
		if rates[id.Service] += requestRate(ch.Name, r); id.Color == trial || !ch.Has(id.Service) {
			senders[id.Service]++
		}
	}
	part, expected := highestPart(ch, reports), 0.0
	for _, service := range slices.Sorted(maps.Keys(senders)) {
		// A process without measured traffic counts with a request a second.
		n := senders[service]
		expected -= n * math.Expm1(-part*cmp.Or(rates[service]/n, 1)*outcome.SlotLength.Seconds())
	}
	if expected <= promptReportsPerSlot {
		return 0
	}
	return int(math.Ceil(outcome.Ranks * promptReportsPerSlot / expected))
}

// highestPart returns the part of the requests that the new code may get.
func highestPart(ch *sdk.Channel, reports []*sdk.Report) float64 {
	if len(ch.Entry)+len(ch.Rings) > 0 {
		return 1
	}
	part := float64(ch.Share.Of(ch.Release.Trial)) / float64(max(1, ch.Share.Blue+ch.Share.Green))
	hasCallersWithoutSDK := slices.ContainsFunc(reports, func(r *sdk.Report) bool {
		of, _ := r.Of(ch.Name)
		return ch.Has(r.Identity.Service) && of.Undecided > 1 && of.Undecided >= of.Revision-1
	})
	if hasCallersWithoutSDK {
		const lowestWeight = 0.01
		return max(part, lowestWeight)
	}
	return part
}

// requestRate returns the requests a second of a process.
func requestRate(channel string, r *sdk.Report) float64 {
	if of, _ := r.Of(channel); of.Load.Revision > 0 {
		return of.Load.Started.Blue + of.Load.Started.Green
	}
	return r.Traffic
}

// IsLarge reports whether reading the reports of an active channel may delay an urgent publish.
func IsLarge(ch *sdk.Channel) bool {
	const quicklyRead = 200
	return ch.Reporting != nil && ch.Reporting.Processes > quicklyRead
}
