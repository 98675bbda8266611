package release

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// explainTimeout limits the reads for the explanation of a wait.
const explainTimeout = 2 * time.Second

// explainWait says what a release waits for while no process blocks it, and what an operator can do.
func (r *runner) explainWait(ctx context.Context, releases *run.Runner, channel string) string {
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	rec, err := releases.Get(ctx, channel)
	if err != nil {
		return "the release cannot be read; check Nacos: " + view.Line(err)
	}
	step := rec.Step()
	text := fmt.Sprintf("step %q ", step)
	switch status := rec.State.Status; {
	case exit.WaitsForOperator(status):
		return text + "waits for an operator; possible commands: " + printer.FormatCommandList(releases.Possible(ctx, rec))
	case status == run.Holding:
		text += fmt.Sprintf("waits for its hold time of %s and its gates; \"bluegreen promote %s\" ends the wait", step.Hold, channel)
	case status != run.Running:
		return ""
	case !rec.MayBegin(time.Now()):
		text += "begins only in a time window of the plan; see caps.windows"
	case step.Kind == plan.DeployTo:
		text += fmt.Sprintf("waits for the deployment, at most %s; if that hangs, \"bluegreen pause %s\" ends it", rec.ParsedPlan().Deploy.Timeout, channel)
	default:
		text += fmt.Sprintf("is in progress; \"bluegreen get %s\" shows the details", channel)
	}
	if g := r.lastGateResult.Load(); g != nil && g.Step == step.String() {
		text += fmt.Sprintf("\ngate %s: %s: %s", g.Gate, g.Answer.Verdict, g.Answer.Text)
	}
	return text
}
