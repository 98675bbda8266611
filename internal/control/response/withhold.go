package response

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// New code can harm a service or a database that both colours use, and no comparison of the colours shows that. So if
// both suffer in the ramp, an experiment withholds all requests from the new code. It convicts the code if the harm
// has ended twice without it, and has promptly returned with it both times.
//
// An outage that comes and goes can show that pattern by chance. So the second experiment lasts much longer than the
// calm around the first one. Such an outage then returns while the new code has no requests, which clears the code.

const (
	// firstCalm is how long users must be well in the first experiment. Harm stays visible for some seconds after its end.
	firstCalm = 15 * time.Second
	// minSecondCalm is the least such time in the second experiment, and calmFactor its ratio to the first calm.
	minSecondCalm, calmFactor = time.Minute, 2
	// maxWithholdings limits the experiments, because each one restarts the hold of the step.
	maxWithholdings = 6
)

var (
	textWithhold         = message.Declare("response.withhold", "both colours suffer, so the new code loses its share to show whether it is the cause")
	textWithholdAgain    = message.Declare("response.withhold-again", "the harm has returned with the new code, which loses its share again")
	textLastsWithout     = message.Declare("response.lasts-without", "users suffer without the new code too, so the cause is outside the release; the share returns when the harm ends")
	textEndsWithout      = message.Declare("response.ends-without", "the harm has ended, so the new code gets its share again")
	textNeedsBothHalves  = message.Declare("response.needs-both-halves", "the traffic has grown beyond what one half has carried, so the new code gets its share again")
	textFollowsNewCode   = message.Declare("response.follows-new-code", "the harm on both colours has ended twice without the new code, and has promptly returned with it both times")
	textMayBeOther       = message.Declare("response.may-be-other", "the release of channel %s has had a share too, and may be the cause")
	textMayBeOutage      = message.Declare("response.may-be-outage", "users have needed over %s to recover, so an outage may be the cause")
	textKeepsGrayTraffic = message.Declare("response.keeps-gray-traffic", "a gray rule still sends users to %s, so the cause of the harm is unknown; remove the rule to test the new code")
)

// Withholdings has the results of the experiments that withhold all requests from the new code.
type Withholdings struct {
	Count int `yaml:"count,omitempty"` // at most maxWithholdings
	// Recoveries counts the last experiments in a row in which the harm has ended.
	Recoveries int `yaml:"recoveries,omitempty"`
	// CalmSince is the end of the harm in the last experiment. MovedAt is when the new code has last lost or regained its share.
	CalmSince time.Time `yaml:"calmSince,omitempty"`
	MovedAt   time.Time `yaml:"movedAt,omitempty"`
	// Calm is how long users must be well in the present experiment; 0: firstCalm.
	Calm time.Duration `yaml:"calm,omitempty"`
	// Rival is the channel of another release that has had a share during the counted experiments.
	Rival string `yaml:"rival,omitempty"`
	// WasSlow means that the harm has outlasted maxRecovery in one of them.
	WasSlow bool `yaml:"slow,omitempty"`
	// IsCleared means that harm has begun without the new code, or that an operator has accepted it.
	IsCleared bool `yaml:"cleared,omitempty"`
}

// forgetResults lets the next experiment count as the first one.
func (w *Withholdings) forgetResults() {
	*w = Withholdings{Count: w.Count, MovedAt: w.MovedAt, IsCleared: w.IsCleared}
}

// TestsSharedHarm reports whether both colours suffer in the ramp, or an experiment may still lead to an abort for that.
func (s State) TestsSharedHarm(now time.Time) bool {
	w := s.Attempts.Withholdings
	return s.WithholdsShare() || !s.SharedHarm.Since.IsZero() || w.Recoveries > 0 && now.Sub(w.MovedAt) < 2*relapseTime
}

// isWithholding reports whether an experiment gives the new code no share.
func (d *decider) isWithholding() bool {
	m, isExperiment := d.state.Current.(InExperiment)
	return isExperiment && m.Share.Of(d.Plan.First) == 0
}

// withhold takes the share from the new code, or convicts it. Where the experiment is impossible, it assumes an outage.
func (d *decider) withhold() Action {
	if d.isWithholding() {
		return Action{}
	}
	if !d.mayWithhold() {
		if d.hasLastingHarm() {
			return d.awaitOutside()
		}
		return Action{}
	}
	w, harm := &d.state.Attempts.Withholdings, d.harmOn(d.second())
	reason := textWithhold.New()
	if d.hasHarmReturned() {
		reason = textWithholdAgain.New()
		w.Calm = max(minSecondCalm, calmFactor*harm.Since.Sub(w.CalmSince)).Round(time.Second)
	} else {
		w.forgetResults()
	}
	d.recordRival()
	if w.Recoveries >= maxAttempts && w.doubt().IsZero() {
		return d.convict(textDetail.New(textFollowsNewCode.New(), harm.Text))
	}
	w.Count++
	w.MovedAt = d.Now
	m := InExperiment{Move: d.newMove(Share{}.With(d.second(), 1)), Suspect: Shared}
	if resumption, isResuming := d.state.Current.(InResumption); isResuming {
		m.Before = resumption.Share
	}
	return d.enter(m, Event{Kind: Moved, Cause: Shared, Color: d.Plan.First, Reason: message.Join(DescribeHarm(harm.Text), reason)})
}

// mayWithhold reports whether the experiment is safe, and can show something.
func (d *decider) mayWithhold() bool {
	w := d.state.Attempts.Withholdings
	switch {
	case d.IsByHand, d.hasJustTakenBack(), d.awaitsCulprit(), w.IsCleared:
		return false
	case w.Count >= maxWithholdings && !d.hasHarmReturned():
		return false
	case d.isRush(), d.seemsWorse(d.second()): // the old code would serve users worse
		return false
	case d.harmOn(d.second()).Symptom == finding.Undone: // a share does not move a stalled queue
		return false
	}
	mode := d.state.Mode()
	return !mode.SuspendsStep() || mode == FallingBack || mode == Resuming
}

// hasHarmReturned reports whether the present harm has promptly followed an experiment in which it had ended.
func (d *decider) hasHarmReturned() bool {
	w := d.state.Attempts.Withholdings
	return w.Recoveries > 0 && d.harmOn(d.second()).Since.Sub(w.MovedAt) < relapseTime
}

func (d *decider) recordRival() {
	w := &d.state.Attempts.Withholdings
	w.Rival = cmp.Or(w.Rival, d.Others.WithShare)
}

// doubt says why the experiments cannot convict the new code; zero if they can.
func (w Withholdings) doubt() message.Message {
	switch {
	case w.Rival != "":
		return textMayBeOther.New(w.Rival)
	case w.WasSlow:
		return textMayBeOutage.New(maxRecovery)
	}
	return message.Message{}
}

// continueWithholding gives the share back when users have been well for long enough.
func (m InExperiment) continueWithholding(d *decider) Action {
	w := &d.state.Attempts.Withholdings
	d.recordRival()
	if d.IsByHand || d.awaitsCulprit() {
		w.forgetResults()
	}
	if a, hasYielded := d.yieldToOperator(); hasYielded {
		return a
	}
	harm := d.harmOn(d.second())
	switch {
	case m.Suspect == Accepted:
		return m.endWithholding(d, textContinued.New())
	case d.IsUnreadable:
		return Action{}
	case w.Recoveries >= maxAttempts:
		return d.askAboutHarm(Shared, message.Join(textFollowsNewCode.New(), w.doubt()))
	case harm.Exists() && d.isRush():
		w.forgetResults()
		return m.endWithholding(d, textNeedsBothHalves.New())
	case harm.Exists():
		return m.awaitEndOfHarm(d, harm)
	case d.isHarmed(), d.AwaitsReports, d.Now.Sub(d.state.SharedHarm.SeenAt) < cmp.Or(w.Calm, firstCalm):
		return Action{}
	}
	isResult := !m.hasFailed(d.Input) && d.unserved(d.second()).Total > 0 && !w.IsCleared && !d.awaitsCulprit()
	if isResult {
		w.Recoveries++
		w.CalmSince = d.state.SharedHarm.SeenAt
		d.state.Cover = d.Now.Add(relapseTime)
	} else {
		w.forgetResults()
	}
	return m.endWithholding(d, textEndsWithout.New())
}

// awaitEndOfHarm handles harm that goes on while the new code has no share. Crashed processes get time to restart.
func (m InExperiment) awaitEndOfHarm(d *decider, harm finding.Finding) Action {
	w := &d.state.Attempts.Withholdings
	isLate := d.held() >= maxRecovery
	isOverdue := isLate && max(d.harmTime(), d.Now.Sub(d.state.SharedHarm.Since)) >= d.patience()
	cause, reason := Outside, textOutside.New()
	switch {
	case m.hasFailed(d.Input):
		cause, reason = Unknown, textNoResult.New()
	case d.unserved(d.Plan.First).Total > 0:
		w.WasSlow = w.WasSlow || isLate
		cause, reason = Unknown, textKeepsGrayTraffic.New(message.Color(d.Plan.First))
	case d.state.SharedHarm.ReturnedAt.After(d.PublishedAt):
		w.IsCleared = true
		w.forgetResults()
	case isLate:
		w.WasSlow = true
	default:
		return Action{}
	}
	if isOverdue {
		return d.askAboutHarm(cause, textDetail.New(reason, DescribeHarm(harm.Text)))
	}
	if cause != Outside || m.HasHarmOutlasted {
		return Action{}
	}
	m.HasHarmOutlasted = true
	return d.enter(m, Event{Kind: Moved, Cause: Outside, Color: d.Plan.First, Reason: textLastsWithout.New()})
}

func (m InExperiment) endWithholding(d *decider, reason message.Message) Action {
	d.state.Attempts.Withholdings.MovedAt = d.Now
	d.state.SharedHarm = SharedHarm{CheckedAt: d.Now}
	return m.resume(d, Shared, reason)
}

// proofAgainstWithholding returns the figures that show that the old code cannot serve all users; zero without proof. The
// new code has no requests to compare with, so only the seconds before the move can show that.
func (m Move) proofAgainstWithholding(d *decider) message.Message {
	const margin = 0.05
	before, after := m.Unserved, d.Findings.First(finding.ServedLately).Unserved()
	isWorse := after.Rate() > before.Rate()+margin && stats.EvidenceOfWorse(after, before) >= stats.Certain
	if !isWorse || !d.hasHarmAtPresentShare() || d.state.Attempts.Withholdings.IsCleared {
		return message.Message{}
	}
	return textUnserved.New(after.Bad, after.Total, before.Bad, before.Total)
}
