package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// SharedHarm has the times of the harm on both colours in the ramp. It includes bursts that are too short for an episode,
// as from a service that crashes and restarts. While the new code has no share, harm on the old code alone continues it.
type SharedHarm struct {
	// Since is the beginning of the first burst, and SeenAt the last time with harm. Both are zero without harm.
	Since  time.Time `yaml:"since,omitempty"`
	SeenAt time.Time `yaml:"seenAt,omitempty"`
	// ReturnedAt is the beginning of the last burst that has followed a calm.
	ReturnedAt time.Time `yaml:"returnedAt,omitempty"`
	// CheckedAt is the last time at which a runner has changed these times, or has confirmed them.
	CheckedAt time.Time `yaml:"checkedAt,omitempty"`
}

const (
	// minCalm is the time without harm that separates two bursts.
	minCalm = 10 * time.Second
	// maxCalm is the time without harm after which a burst may have another cause.
	maxCalm = time.Minute
	// maxCheckGap is the longest time between two checks in which no burst can pass unseen.
	maxCheckGap = 15 * time.Second
)

// isRamping reports whether a step of the ramp sets the share. The last one does so until the full load begins.
func (d *decider) isRamping() bool {
	awaitsFullLoad := d.Phase == FullLoad && d.Step.Kind == plan.Share && d.Share.Of(d.second()) > 0
	return d.Phase == Ramp || awaitsFullLoad && d.state.Mode() != Experimenting && !d.state.HasWitness()
}

// hasSharedHarm reports whether both colours fare worse than in the baseline, and one of them has the old code.
func (in *Input) hasSharedHarm() bool {
	return in.isHarmOnBothColors() && !in.Findings.Has(finding.NoOldCode)
}

// recordSharedHarm keeps [State.SharedHarm] up to date.
func (d *decider) recordSharedHarm() {
	s, harm := &d.state.SharedHarm, d.harmOn(d.second())
	if w := &d.state.Attempts.Withholdings; !d.isWithholding() && d.Now.Sub(w.MovedAt) >= experimentMemory {
		*w = Withholdings{}
	}
	isOver := !d.isWithholding() && d.Now.Sub(s.SeenAt) > maxCalm
	if !s.Since.IsZero() && (isOver || !d.isRamping() || d.ExcusesHarm(d.state)) {
		*s = SharedHarm{CheckedAt: d.Now}
	}
	switch {
	case d.isWithholding() && d.Now.Sub(s.CheckedAt) > maxCheckGap: // a calm that no runner has watched is no result
		s.SeenAt = d.Now
	case d.isWithholding() && harm.Exists(), d.isRamping() && d.hasSharedHarm():
		if s.Since.IsZero() {
			s.Since = harm.Since
		} else if d.Now.Sub(s.SeenAt) >= minCalm {
			s.ReturnedAt = harm.Since
		}
		s.SeenAt = d.Now
	case s.Since.IsZero():
		return
	}
	s.CheckedAt = d.Now
}

// isSharedHarmRecurring reports whether both colours suffer now, and one burst cannot explain that.
func (d *decider) isSharedHarmRecurring() bool {
	if !d.isRamping() || !d.hasSharedHarm() {
		return false
	}
	return d.harmOn(d.second()).Since.Sub(d.state.SharedHarm.Since) >= briefHold || d.hasHarmReturned()
}

// awaitsNextBurst reports whether the share must not rise yet, because both colours have just suffered. If the new code
// is cleared, the ramp may go on between the bursts.
func (d *decider) awaitsNextBurst() bool {
	calm := relapseTime
	if d.state.Attempts.Withholdings.IsCleared {
		calm = minCalm
	}
	return d.Now.Sub(d.state.SharedHarm.SeenAt) < calm
}

// askAboutBursts lets an operator decide if harm that no experiment tests has blocked the ramp for too long.
func (d *decider) askAboutBursts() Action {
	isOverdue := d.Now.Sub(d.state.SharedHarm.Since) >= d.patience()
	if !isOverdue || !d.hasSharedHarm() || d.state.Attempts.Withholdings.IsCleared {
		return Action{}
	}
	return d.askAboutHarm(Unknown, DescribeHarm(d.harmOn(d.second()).Text))
}
