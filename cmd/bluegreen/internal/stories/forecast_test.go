package stories

import (
	"math"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
)

func TestForecastIsWithinAQuarterOfTheRelease(t *testing.T) {
	s := parse(t, "services=1 processes=1 rate=40")
	s.Plan, s.Unattended = "ramp: {startRate: 1, steps: doubling, hold: auto}\n", true
	r := tell(t, s, 1)
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {command: none}\n" + s.Plan)
	if err != nil {
		t.Fatal(err)
	}
	f, err := preview.Look(p, preview.Estate{Traffic: map[string]float64{"order": s.Rate}})
	if err != nil {
		t.Fatal(err)
	}
	took := r.Moments["completed"]
	if took < f.AtLeast || took > f.AtMost || math.Abs(f.Likely.Seconds()/took.Seconds()-1) > 0.25 {
		t.Errorf("the release took %s; want %s to %s, and at most a quarter away from the likely %s", took, f.AtLeast, f.AtMost, f.Likely)
	}
}
