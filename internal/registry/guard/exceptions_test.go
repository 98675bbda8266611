package guard

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServiceThatOnlyOneColorHasBlocksNothing(t *testing.T) {
	lack := sdk.Lack{Services: []string{"order"}}
	onlyBlue, onlyGreen := blueDrained(), bothColorsServing()
	onlyBlue.Lacks, onlyGreen.Lacks = &sdk.PerColor[sdk.Lack]{Green: lack}, &sdk.PerColor[sdk.Lack]{Blue: lack}
	runWithFakeClock(t, blueAndGreenInstances[:1], onlyBlue, func(b *testGuard) {
		b.advanceClock(jitter)
		b.wantEdits("a new service on the drained colour", "10.0.0.1:20880 false 1")
		b.wantBlockers("a new service on the drained colour")
	})
	runWithFakeClock(t, blueAndGreenInstances[1:], onlyGreen, func(b *testGuard) {
		b.advanceClock(jitter)
		b.wantBlockers("the colour without the service")
	})
}
