package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// assumedDeployment is the time of a deployment that nobody has measured.
const assumedDeployment = 10 * time.Second

var (
	assumesOwnDeployment  = message.Declare("timeline.assumes.own", "a deployment takes %s, as the first one did")
	assumesLastDeployment = message.Declare("timeline.assumes.last", "a deployment takes %s, as in the last release")
	assumesDeployment     = message.Declare("timeline.assumes.guess", "a deployment takes %s, which no release has measured yet")
)

// deploymentTime returns the time of one deployment, and the text that says where it comes from.
func (a *account) deploymentTime() (time.Duration, message.Format) {
	warm := a.plan.Deploy.Warm
	switch last := cmp.Or(a.Deployment, a.rec.DeploymentTime()); {
	case a.rec.LongestDeployment() > 0:
		return a.rec.LongestDeployment(), assumesOwnDeployment
	case last > warm && !a.plan.IsConfigOnly():
		return last, assumesLastDeployment
	}
	return warm + assumedDeployment, assumesDeployment
}

// operationTime returns the least and the likely time of a step without its holds.
func (a *account) operationTime(step plan.Step) (least, likely time.Duration) {
	jitter := cmp.Or(a.plan.Jitter, sdk.DefaultJitter)
	if a.rules != nil { // a large fleet has a longer one
		jitter = max(jitter, time.Duration(a.rules.Release.Jitter))
	}
	// The last process has usually written to the registry after two thirds of the longest random delay.
	registryWrite := jitter * 2 / 3
	switch waits := a.plan.Waits; step.Kind {
	case plan.Close, plan.Withdraw:
		least = waits.Linger + cmp.Or(waits.ClientTimeout, store.DefaultClientTimeout) + time.Second + waits.Quiet
		return least, least + registryWrite
	case plan.DeployTo:
		likely, _ = a.deploymentTime()
		return a.plan.Deploy.Warm, max(a.plan.Deploy.Warm, likely)
	case plan.Share, plan.Open:
		return 0, registryWrite
	case plan.Person:
		return 0, 0
	}
	return 0, time.Second
}

// addTimeLeft adds the range of the time until the end. How long an automatic hold lasts is the decision of the gate.
func (a *account) addTimeLeft(t *Timeline) {
	for _, s := range t.Steps {
		if s.Progress != Present && s.Progress != Coming {
			continue
		}
		t.Left += max(0, s.Likely-s.Took)
		t.LeftAtMost += max(0, s.AtMost-s.Took)
		if slices.Contains([]plan.Phase{plan.Deploying, plan.Redeploying, plan.Restoring}, s.Phase) {
			took, text := a.deploymentTime()
			t.Assumes = text.New(max(time.Second, took.Round(time.Second)))
		}
	}
	t.Left = max(time.Second, t.Left.Round(time.Second))
	t.LeftAtMost = max(t.Left, t.LeftAtMost.Round(time.Second))
}

// awaitsFirstCounts reports whether it is still open which steps the runner adds: a fleet that has just started
// reports its first requests some seconds after the activation.
func (a *account) awaitsFirstCounts() bool {
	const firstReport = 15 * time.Second
	isUntouched := a.rules == nil || a.rules.Share.Blue == a.rules.Share.Green
	return a.watch.Traffic == 0 && isUntouched && a.Now.Sub(a.rec.StartTime()) < firstReport
}
