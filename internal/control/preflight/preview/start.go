package preview

import (
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startShares returns the shares before the first written step of the ramp, at the reported traffic.
func startShares(p *plan.Plan, e Estate) []sdk.PerColor[int] {
	if len(p.Ramp.Steps) == 0 {
		return nil
	}
	pace := paceOf(p, e)
	return pace.Approach(plan.Step{Phase: plan.Ramping, Kind: plan.Share, Share: pace.FirstStep()}, pace.FirstStep())
}

// startRisks says where the smallest share of the ramp does not hold.
func startRisks(p *plan.Plan, e Estate, hasPlainCallers bool) (found []Risk) {
	shares := startShares(p, e)
	if len(shares) == 0 || shares[0].Of(p.First.Other()) <= fullWeight*shares[0].Of(p.First) {
		return nil
	}
	const field = "ramp.startRate"
	oneIn := shares[0].Blue + shares[0].Green
	if hasPlainCallers {
		found = append(found, newRisk(field, riskStartBelowWeights.New(oneIn), remedySDKAtEntry.New()))
	}
	if e.Channel() != nil && e.Channel().Key != "" {
		found = append(found, newRisk(field, riskStartWithKey.New(e.Channel().Key, oneIn), remedyHigherStartRate.New()))
	}
	return found
}
