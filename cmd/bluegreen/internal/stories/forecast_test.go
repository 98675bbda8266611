package stories

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/control/foresight"
	"github.com/bluegreen-go/bluegreen/control/plan"
)

func TestReleaseEndsWithinTheRangeOfItsForecast(t *testing.T) {
	s := parse(t, "services=1 processes=1 rate=40")
	s.Plan, s.Unattended = "ramp: {startRate: 1, steps: doubling, hold: auto}\n", true
	r := tell(t, s, 1)
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {command: none}\n" + s.Plan)
	if err != nil {
		t.Fatal(err)
	}
	f, err := foresight.Look(p, foresight.Estate{Deployment: r.Deployments[0].Until - r.Deployments[0].From, Traffic: map[string]float64{"order": s.Rate}})
	if err != nil {
		t.Fatal(err)
	}
	took := r.Moments["completed"]
	if took < f.AtLeast || took > f.AtMost || took < f.Likely*3/4 {
		t.Errorf("the release took %s, and the forecast is %s to %s, and at least %s", took, f.Likely, f.AtMost, f.AtLeast)
	}
}
