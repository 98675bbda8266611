package response

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
)

func TestBystanders(t *testing.T) {
	alone, harm := found(finding.BystanderAlone, blue, 0), found(finding.BystanderHarm, blue, stats.Certain)
	only, avoiding := found(finding.OnlyBystanders, blue, 0), during(InAvoidance{Move: move(50, 0)})
	asked := func(d *decider) { d.state.Asked = []string{"order"} }
	usedUp := tried(Attempts{Bystanders: maxAttempts, BystanderEnd: now.Add(-maxSuspicion)})
	doubt := with(finding.Finding{Kind: finding.BystanderDoubt, Service: "pay"})
	rules{
		"on the new colour":          {at(Ramp, 50, alone), `store avoid: .*green gets 100`},
		"during the acceptance":      {at(FullLoad, 100, alone, while(Waiting)), `store avoid`},
		"share by hand":              {at(Ramp, 50, alone, byHand, while(Holding)), `tell follow`},
		"accepted":                   {at(Ramp, 50, alone, accepted("order")), `\w+ follow`},
		"question without a finding": {at(Ramp, 0, avoiding, asked), `ask avoid: .*promote accepts \["order"\]`},
		"answer":                     {at(Ramp, 0, avoiding), `store resume: .*blue gets 50`},
		"bad code is still aborted":  {at(Ramp, 0, avoiding, asked, found(finding.Worse, blue, stats.Certain)), `fail`},
		"no witness":                 {at(SecondDeployment, 100, harm, while(Working)), `tell follow: a service has trouble`},
		"no fallback":                {at(Ramp, 50, only, suspect, plainly), `stay follow`},
		"comparison":                 {at(FullLoad, 100, only, failsMoreThanEarlier), `store experiment: .*\[bystander\]`},
		"it counts apart":            {at(FullLoad, 50, suspecting(Bystander)), `store resume.* Comparisons:0 .* Bystanders:1`},
		"no third comparison":        {at(FullLoad, 100, only, suspect, failsMoreThanEarlier, usedUp), `stay follow`},
		"the code still gets one":    {at(FullLoad, 100, harm, failsMoreThanEarlier, usedUp), `store experiment: .*green gets 15`},
		"trouble begins at the end":  {at(LastWatch, 50, held(70*second), doubt), `stay follow`},
		"it is accepted":             {at(LastWatch, 50, held(70*second), doubt, accepted("pay harm")), `proceed`},
		"it is never proven":         {at(LastWatch, 50, held(600*second), doubt), `proceed`},
	}.check(t)
}
