package response

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// bothSuffer adds lasting harm on both colours.
func bothSuffer(d *decider) {
	fails(green, 20*second)(d)
	blueToo(d)
}

// burst adds harm on both colours that is too short for an episode.
func burst(d *decider) {
	for _, color := range sdk.Colors {
		with(finding.Finding{Kind: finding.Harm, Color: color, Evidence: stats.Noticeable, Since: now.Add(-5 * second), Text: message.Text("harm")})(d)
	}
}

// lastHarm says how long ago both colours have suffered.
func lastHarm(ago time.Duration) edit {
	return func(d *decider) {
		d.state.SharedHarm = SharedHarm{Since: now.Add(-ago - 10*second), SeenAt: now.Add(-ago), CheckedAt: now}
	}
}

func withholding(d *decider) {
	during(InExperiment{Move: move(10, 0), Suspect: Shared})(d)
	lastHarm(3 * second)(d)
	served(green, 100, 100)(d)
}

// afterRecoveries says that the share has returned 20 s ago.
func afterRecoveries(n int) edit {
	return tried(Attempts{Withholdings: Withholdings{Count: n, Recoveries: n, CalmSince: now.Add(-40 * second), MovedAt: now.Add(-20 * second)}})
}

func withholdings(change func(*Withholdings)) edit {
	return func(d *decider) { change(&d.state.Attempts.Withholdings) }
}

func rival(d *decider) { d.Others.WithShare = "stock" }

func TestBothSufferInTheRamp(t *testing.T) {
	beforeFullLoad := func(d *decider) { d.Step.Kind = plan.Share }
	cleared := withholdings(func(w *Withholdings) { w.IsCleared, w.MovedAt = true, now })
	rules{
		"lasting harm":                 {at(Ramp, 10, bothSuffer), `store experiment.*loses its share.*blue gets 0% \[shared`},
		"in a wait of the plan":        {at(Ramp, 10, bothSuffer, while(Waiting)), "store experiment.*blue gets 0%"},
		"after the last step":          {at(FullLoad, 10, beforeFullLoad, fails(blue, second), greenToo), "store experiment.*blue gets 0%"},
		"in a fallback":                {at(Ramp, 10, during(InFallback{move(50, 10)}), bothSuffer), "store experiment.*Before:{Blue:50"},
		"while the share returns":      {at(Ramp, 10, during(InResumption{split(50)}), stuckAt(10), bothSuffer), "store experiment.*Before:{Blue:50"},
		"one burst":                    {at(Ramp, 10, burst), "stay follow"},
		"soon after a burst":           {at(Ramp, 10, lastHarm(relapseTime-second)), "stay follow"},
		"long after a burst":           {at(Ramp, 10, lastHarm(relapseTime)), "proceed"},
		"a second burst":               {at(Ramp, 10, lastHarm(20*second), burst), "store experiment"},
		"a burst much later":           {at(Ramp, 10, lastHarm(2*maxCalm), burst), "stay follow"},
		"the verdict comes first":      {at(Ramp, 10, bothSuffer, found(finding.Worse, blue, stats.Certain)), "fail"},
		"the share of an operator":     {at(Ramp, 10, bothSuffer, byHand), `tell follow.*\[outside`},
		"bursts at that share":         {at(Ramp, 10, lastHarm(second), burst, byHand, func(d *decider) { d.state.SharedHarm.Since = now.Add(-maxSuspicion) }), "ask"},
		"a rush":                       {at(Ramp, 10, bothSuffer, rush, while(Waiting)), "tell follow"},
		"the old code seems worse":     {at(Ramp, 10, bothSuffer, found(finding.WorseAtShare, green, stats.Noticeable)), "tell follow"},
		"stalled queues":               {at(Ramp, 10, suffers(green, finding.Undone, second), blueToo), "tell follow"},
		"the code is cleared":          {at(Ramp, 10, bothSuffer, cleared), `tell follow.*\[outside`},
		"between bursts after that":    {at(Ramp, 10, lastHarm(minCalm), cleared), "proceed"},
		"too many experiments":         {at(Ramp, 10, bothSuffer, withholdings(func(w *Withholdings) { w.Count, w.MovedAt = maxWithholdings, now })), "tell follow"},
		"the harm returns":             {at(Ramp, 10, burst, afterRecoveries(1)), "store experiment.*has returned.*Calm:1m10s"},
		"it returns again":             {at(Ramp, 10, burst, afterRecoveries(2)), `fail follow: the harm on both colours has ended twice.*\[\]`},
		"it returns late":              {at(Ramp, 10, bothSuffer, afterRecoveries(2), withholdings(func(w *Withholdings) { w.MovedAt = now.Add(-relapseTime) })), "store experiment.*Recoveries:0"},
		"another release has a share":  {at(Ramp, 10, burst, afterRecoveries(2), rival), "store experiment.*Recoveries:2.*Rival:stock"},
		"users have recovered slowly":  {at(Ramp, 10, burst, afterRecoveries(2), withholdings(func(w *Withholdings) { w.WasSlow = true })), "store experiment"},
		"the question has share 0":     {at(Ramp, 0, withholding, afterRecoveries(2), rival), "ask experiment.*ended twice.*channel stock"},
		"an operator accepts the harm": {at(Ramp, 0, withholding, afterRecoveries(2), accepted(harmFinding)), "store resume.*blue gets 10%.*IsCleared:true"},
	}.check(t)
}

func TestWithoutTheNewCode(t *testing.T) {
	harm := fails(green, time.Minute)
	lately := func(done int64) edit {
		return with(finding.Finding{Kind: finding.ServedLately, Offered: 400, Done: done})
	}
	rules{
		"processes restart":        {at(Ramp, 0, withholding, harm, told), "stay experiment"},
		"the harm lasts":           {at(Ramp, 0, withholding, harm, told, held(maxRecovery)), `store experiment.*outside the release.*blue gets 0% \[outside.*WasSlow:true`},
		"it lasts too long":        {at(Ramp, 0, withholding, fails(green, maxSuspicion), told, held(maxRecovery)), `ask.*\[outside`},
		"it begins again":          {at(Ramp, 0, withholding, afterRecoveries(1), lastHarm(minCalm), harm, told), "store experiment.*Recoveries:0.*IsCleared:true"},
		"a gray rule":              {at(Ramp, 0, withholding, harm, told, held(maxRecovery), served(blue, 1, 20)), "stay experiment"},
		"its question":             {at(Ramp, 0, withholding, fails(green, maxSuspicion), told, held(maxRecovery), served(blue, 1, 20)), `ask.*gray rule still sends users to blue.*\[unknown`},
		"the share stays in force": {at(Ramp, 0, withholding, stuckAt(10), bothSuffer, told, held(maxRecovery)), "stay experiment"},
		"that is no result":        {at(Ramp, 0, withholding, stuckAt(10), lastHarm(firstCalm)), "store resume.*Recoveries:0"},
		"a short calm":             {at(Ramp, 0, withholding, lastHarm(firstCalm-second)), "stay experiment"},
		"the harm has ended":       {at(Ramp, 0, withholding, lastHarm(firstCalm)), "store resume.*blue gets 10%.*Recoveries:1.*Cover:2"},
		"no runner has watched":    {at(Ramp, 0, withholding, lastHarm(time.Minute), func(d *decider) { d.state.SharedHarm.CheckedAt = now.Add(-time.Minute) }), "stay experiment"},
		"the release is paused":    {at(Ramp, 0, withholding, lastHarm(firstCalm), while(Halted)), "stay experiment"},
		"a share by hand":          {at(Ramp, 0, withholding, afterRecoveries(1), byHand), "store follow.*Recoveries:0"},
		"users fare as before":     {at(Ramp, 0, withholding, harm, told, lately(300)), "stay experiment"},
		"users fare worse":         {at(Ramp, 0, withholding, harm, lately(100)), "store resume.*taken back.*green gets 90%"},
		"a rush begins":            {at(Ramp, 0, withholding, harm, told, rush), "store resume.*traffic has grown"},
	}.check(t)
}

func TestHarmOfAnotherRelease(t *testing.T) {
	convicted := func(ago time.Duration) edit {
		return func(d *decider) { d.Others.Add(Culprit{Channel: "stock", Release: "s2", At: now.Add(-ago)}, true) }
	}
	known := func(d *decider) { d.state.Told.Culprit = d.Others.Convicted.At }
	tooLong := func(d *decider) { d.state.SharedHarm = SharedHarm{Since: now.Add(-maxSuspicion), SeenAt: now} }
	rules{
		"it is named":              {at(Ramp, 10, bothSuffer, told, convicted(0)), "tell follow.*channel stock has found the cause.*release s2.*waits up to 5m"},
		"only once":                {at(Ramp, 10, bothSuffer, told, convicted(0), known), "stay follow"},
		"the wait is over":         {at(Ramp, 10, bothSuffer, tooLong, convicted(maxSuspicion)), "store experiment"},
		"the abort was earlier":    {at(Ramp, 10, bothSuffer, convicted(time.Minute)), "store experiment"},
		"the verdict still aborts": {at(Ramp, 10, bothSuffer, convicted(0), found(finding.Worse, blue, stats.Certain)), "fail"},
		"a relapse does not":       {at(Ramp, 10, burst, afterRecoveries(2), convicted(0)), "tell follow"},
		"the recovery is its own":  {at(Ramp, 0, withholding, lastHarm(firstCalm), convicted(firstCalm)), "store resume.*Recoveries:0"},
		"no witness":               {at(LastWatch, 50, fails(blue, 2*time.Minute), greenToo, told, convicted(0)), "tell follow"},
		"a question names it":      {at(FullLoad, 50, suspecting(Outside), fails(blue, maxSuspicion), greenToo, convicted(time.Minute)), "ask.*channel stock has found"},
	}.check(t)
}

// rampRun is a release that always waits for its next step. Its harm shows as the measurement would show it.
type rampRun struct {
	*decider

	harmSince, harmUntil time.Time
}

// tick lets 3 s pass, in which users suffer or not, and applies the decision.
func (r *rampRun) tick(isHarmed bool) Action {
	const visibleFor = 6 * second
	r.Now = r.Now.Add(3 * second)
	r.Coverage.ReportedUntil = r.Now
	if isHarmed && r.Now.Sub(r.harmUntil) > visibleFor {
		r.harmSince = r.Now
	}
	if isHarmed {
		r.harmUntil = r.Now
	}
	r.Findings = finding.List{{Kind: finding.ServedAtShare, Color: green, Offered: 100}}
	if r.Now.Sub(r.harmUntil) <= visibleFor {
		f := finding.Finding{Kind: finding.Harm, Color: green, Evidence: stats.Noticeable, Since: r.harmSince}
		if r.harmUntil.Sub(r.harmSince) >= briefHold {
			f.Evidence, f.Since = stats.Certain, r.harmUntil.Add(-briefHold)
			r.Findings = append(r.Findings, finding.Finding{Kind: finding.Episode, Since: r.harmSince})
		}
		leading, onBlue := f, f
		leading.Kind, onBlue.Color = finding.LeadingHarm, blue
		if r.Findings = append(r.Findings, f, leading); r.Share.Blue > 0 {
			r.Findings = append(r.Findings, onBlue)
		}
	}
	var a Action
	if r.state, a = Decide(r.state, *r.Input); r.state.Mode().HasOwnShare() && r.state.AddedShare() != r.Share {
		r.Share, r.PublishedAt = r.state.AddedShare(), r.Now
	}
	return a
}

func drawSeconds(r *rapid.T, name string, least, most int) time.Duration {
	return time.Duration(rapid.IntRange(least, most).Draw(r, name)) * second
}

// An outage convicts no code if its pauses are regular, or all shorter than a minute. The share never rises during it.
func TestOutageThatComesAndGoes(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		run := rampRun{decider: at(Ramp, 10)}
		regularCalm := drawSeconds(r, "regular calm", 0, 120)
		pass := func(length time.Duration, isHarmed bool) (hasProceeded bool) {
			for end := run.Now.Add(length); run.Now.Before(end); {
				a := run.tick(isHarmed)
				if a.Kind == FailGate || a.Kind == Question || a.Kind == Proceed && isHarmed || ramp.PartOf(run.Share, blue) > 0.1 {
					r.Fatalf("after %v: got the action %d (%s) at the share %v", run.Now.Sub(now), a.Kind, a.Event.Sentence(), run.Share)
				}
				hasProceeded = hasProceeded || a.Kind == Proceed
			}
			return hasProceeded
		}
		for range rapid.IntRange(1, 4).Draw(r, "outages") {
			pass(drawSeconds(r, "outage", 3, 30), true)
			if pass(regularCalm, false); regularCalm == 0 {
				pass(drawSeconds(r, "calm", 3, 57), false)
			}
		}
		if !pass(4*time.Minute, false) || run.Share != split(10) {
			r.Fatalf("got the share %v and the state %+v, want that the ramp continues", run.Share, run.state)
		}
	})
}

// Code that crashes a shared service is aborted before its share rises, unless another release may be the cause.
func TestCodeThatCrashesASharedService(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		run := rampRun{decider: at(Ramp, 10)}
		want := FailGate
		if rapid.Bool().Draw(r, "another release") {
			run.Others.WithShare, want = "stock", Question
		}
		restart, nextCrash, downUntil := drawSeconds(r, "restart", 3, 30), now, now
		for range 200 {
			if run.Share.Blue > 0 && !run.Now.Before(nextCrash) {
				downUntil = run.Now.Add(restart)
				nextCrash = downUntil.Add(drawSeconds(r, "time to the next crash", 0, 30))
			}
			switch a := run.tick(run.Now.Before(downUntil)); {
			case a.Kind == want && (want == FailGate || run.Share.Blue == 0):
				return
			case a.Kind == Proceed, a.Kind >= Question:
				r.Fatalf("after %v: got the action %d (%s), want %d", run.Now.Sub(now), a.Kind, a.Event.Sentence(), want)
			}
		}
		r.Fatalf("the search has not ended: %+v", run.state)
	})
}
