package decision

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPlainCallersReachOnlyColorsWithAShareAndEnoughPods(t *testing.T) {
	for _, c := range []struct {
		phase     plan.Phase
		blueShare int
		want      sdk.Color
	}{
		{plan.Draining, 50, sdk.Neutral}, {plan.Draining, 25, sdk.Green}, {plan.Deploying, 0, sdk.Green},
		{plan.Ramping, 0, sdk.Green}, {plan.Ramping, 50, sdk.Green}, {plan.Ramping, 80, sdk.Green}, {plan.Ramping, 100, sdk.Blue},
		{plan.Verifying, 100, sdk.Blue}, {plan.Verifying, 0, sdk.Green}, {plan.Verifying, 99, sdk.Blue},
		{plan.Verifying, 25, sdk.Green}, {plan.Verifying, 85, sdk.Neutral},
		{plan.Balancing, 100, sdk.Blue}, {plan.Balancing, 75, sdk.Neutral},
	} {
		ch := &sdk.Channel{State: sdk.Active, Share: sdk.PerColor[int]{Blue: c.blueShare, Green: 100 - c.blueShare}}
		if got := PlainCallerColor(ch, newProgressInPhase(t, c.phase)); got != c.want {
			t.Errorf("%s with blue=%d: got %s, want %s", c.phase, c.blueShare, got, c.want)
		}
	}
}
