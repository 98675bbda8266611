package preview

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestForecastOfAReplacementHasNoLoadTest(t *testing.T) {
	p := mustParsePlan(t, "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r\nfirst: blue\ndeploy: {command: x}\nramp: {steps: [10, 50], hold: 15s}")
	for state, want := range map[sdk.State]time.Duration{sdk.Idle: 94 * time.Second, sdk.Active: 4 * time.Second} {
		e := newEstate(newCheckoutChannel("")).withTraffic(map[string]float64{"order": 20})
		e.Channel().State = state
		f, err := lookAt(p, e)
		if err != nil {
			t.Fatal(err)
		}
		if f.FirstOut != want {
			t.Errorf("%v: got the first drain after %v, want %v", state, f.FirstOut, want)
		}
	}
}

func TestForecastSpansTheHoldsOfThePlan(t *testing.T) {
	const head = "{apiVersion: bluegreen/v1, channel: checkout, release: r, first: blue, deploy: {command: x}, verify: {hold: 1m}, "
	fixed := mustLook(t, head+"ramp: {steps: [10, 50], hold: 30s}}", Estate{})
	automatic := mustLook(t, head+"ramp: {steps: [10, 50], hold: 30s, maxHold: 4m}}", Estate{})
	const steps, quietServices = 2 * (4*time.Minute - 30*time.Second), 4*time.Minute - time.Minute
	if fixed.AtMost != fixed.Likely || automatic.Likely != fixed.Likely || automatic.AtMost != fixed.Likely+steps+quietServices {
		t.Errorf("got %s to %s with fixed holds, and %s to %s with automatic ones", fixed.Likely, fixed.AtMost, automatic.Likely, automatic.AtMost)
	}
}

func TestForecastTakesADeploymentFromTheLastRelease(t *testing.T) {
	first, later := mustLook(t, tutorialPlan, Estate{}), mustLook(t, tutorialPlan, Estate{Deployment: 3 * time.Minute})
	if want := first.Likely + 2*(3*time.Minute-first.Deployment); later.Likely != want || later.Deployment != 3*time.Minute {
		t.Errorf("got %s with deployments of %s, want %s", later.Likely, later.Deployment, want)
	}
	if got, want := later.Timeline.Assumes.String(), "a deployment takes 3m0s, as in the last release"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
