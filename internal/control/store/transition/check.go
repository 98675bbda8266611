package transition

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Proof contains the results of the last wait that [Check] needs.
type Proof struct {
	// Serving has a revision for each colour. All expected processes of the colour have converged
	// at this revision, and the colour has been in since then without a break. 0 means that there
	// is no such proof.
	Serving sdk.PerColor[int64]
	// Claimed is true if the channel has claimed all its services in the index.
	Claimed bool
	// Forced is true if an operator accepts the risk of a missing proof.
	Forced bool
}

// Check validates the publish of next over prev by the rules S1, S2 and S3. This package calls it
// directly before each compare-and-swap of a release step.
func Check(prev, next *sdk.Channel, proof Proof) error {
	if err := next.Validate(); err != nil {
		return NewRuleError(RuleS1, next, err)
	}
	if next.Name != prev.Name || next.Revision != prev.Revision+1 {
		return NewRuleError(RuleS1, next, textNotSuccessor.NewError(next.Revision, next.Name, prev.Revision, prev.Name))
	}
	if next.IsActive() && !prev.IsActive() && !proof.Claimed {
		return NewRuleError(RuleS3, next, textServicesUnclaimed.NewError())
	}
	if next.IsActive() && prev.IsActive() && !HaveSameServices(prev, next) && !continuesWithNewRelease(prev, next, proof) {
		return NewRuleError(RuleS3, next, textServicesFixed.NewError())
	}
	for _, c := range sdk.Colors {
		if !fleet.IsColorServing(prev, c) || fleet.IsColorServing(next, c) {
			continue
		}
		if err := checkColorMayBeTakenOut(prev, next, c, proof); err != nil {
			return err
		}
	}
	return nil
}

func checkColorMayBeTakenOut(prev, next *sdk.Channel, color sdk.Color, proof Proof) error {
	other := color.Other()
	if !fleet.IsColorServing(prev, other) || !fleet.IsColorServing(next, other) {
		return NewRuleError(RuleS2, next, textOtherMustServe.NewError(message.Color(color), message.Color(other)))
	}
	if at := proof.Serving.Of(other); !proof.Forced && (at <= 0 || at > prev.Revision) {
		return NewRuleError(RuleS2, next, textOtherNotConverged.NewError(message.Color(color), message.Color(other), message.Color(other)))
	}
	return nil
}

// continuesWithNewRelease reports whether next begins another release in the active channel, with additional
// services that the channel has claimed.
func continuesWithNewRelease(prev, next *sdk.Channel, proof Proof) bool {
	hasNewRecord := next.Release.Fence > prev.Release.Fence && !next.Release.ByHand // a replacement may keep the name
	isAnother := next.Release.ID != prev.Release.ID || hasNewRecord
	return proof.Claimed && isAnother && !slices.ContainsFunc(prev.Services, func(s string) bool { return !next.Has(s) })
}

// HaveSameServices reports whether both documents list the same services, in any order.
func HaveSameServices(a, b *sdk.Channel) bool {
	if len(a.Services) != len(b.Services) {
		return false
	}
	for _, s := range a.Services {
		if !b.Has(s) {
			return false
		}
	}
	return true
}
