package response

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Episode is a time in which users fare worse than in the baseline. The zero value means that they do not.
type Episode struct {
	Since  time.Time `yaml:"since,omitempty"`
	SeenAt time.Time `yaml:"seenAt,omitempty"`
	RushAt time.Time `yaml:"rushAt,omitempty"` // the last time at which a rush could explain it
	IsTold bool      `yaml:"told,omitempty"`

	// Recovery tests the work since ProvenAt, when a comparison has last shown the harm by itself.
	ProvenAt time.Time         `yaml:"provenAt,omitempty"`
	Recovery baseline.Recovery `yaml:"recovery,omitempty"`
	// Unproven is how long runners have seen neither harm nor a recovery, up to CheckedAt.
	Unproven  time.Duration `yaml:"unproven,omitempty"`
	CheckedAt time.Time     `yaml:"checkedAt,omitempty"`
}

const (
	// maxHarmGap is how long harm must be invisible before its episode can end.
	maxHarmGap = 10 * time.Second
	// harmFinding is the name under which a question asks about harm.
	harmFinding = "harm"
)

// HarmText returns [State.Harm] for the result of a comparison with the baseline. h may be nil.
func HarmText(h *baseline.Harm) string {
	if h == nil || !h.IsLasting {
		return ""
	}
	return harmMessage(h).String()
}

func harmMessage(h *baseline.Harm) message.Message { return textHarm.New(h.Message()) }

// measureHarm compares the colours with the baseline, and follows the episode of the measured colour.
func (r *responder) measureHarm(measured sdk.Color) {
	settings := r.seen.Plan.Health()
	r.state.Silence = r.state.Silence.Follow(r.seen.Counts, r.state.Baseline)
	r.seen.Counts = r.seen.Counts.With(r.state.Silence)
	r.state.Harm = HarmText(r.seen.Counts.Compare(measured, r.state.Baseline, settings))
	if slices.Contains(r.state.Accepted, harmFinding) {
		r.endSearchForCause()
		r.excuseHarm(measured)
	}
	if r.seen.IsOverridden {
		r.excuseHarm(measured)
		return
	}
	usual := r.state.Baseline.Worst(r.state.Excused)
	for _, color := range sdk.Colors {
		if color == measured || r.seen.Share.Of(color) > 0 {
			r.harms = r.harms.With(color, r.seen.Counts.Compare(color, usual, settings))
		}
	}
	r.harm = cmp.Or(r.harms.Of(measured), r.undoneWorkOf(measured.Other()))
	r.followEpisode(measured)
	r.state.Harm = cmp.Or(r.state.Harm, HarmText(r.harm))
	r.addUpWork()
}

// undoneWorkOf returns the harm of a colour if it is work that is not done. Queues stay with a colour whatever its
// share, so from the ramp on that harm counts on either colour.
func (r *responder) undoneWorkOf(color sdk.Color) *baseline.Harm {
	h := r.harms.Of(color)
	if h == nil || h.Undone.IsZero() || r.seen.Phase < Ramp || r.state.Mode() == Sparing {
		return nil
	}
	return h
}

// followEpisode begins an episode with lasting harm, and ends it when later work shows a recovery.
func (r *responder) followEpisode(measured sdk.Color) {
	e := &r.state.Episode
	sinceCheck := r.now.Sub(cmp.Or(e.CheckedAt, e.SeenAt))
	if r.harm != nil && r.now.Sub(e.SeenAt) > witnessDelay && (r.harm.IsLasting || sinceCheck > witnessDelay) { // this may be other harm
		*e = Episode{}
	}
	if e.Since.IsZero() && !r.hasLastingHarm() {
		return
	}
	e.CheckedAt = r.now
	e.Recovery = e.Recovery.Add(r.seen.Counts, measured)
	if r.harm == nil {
		e.Unproven += min(sinceCheck, maxHarmGap)
		if e.Recovery.IsShown() && r.now.Sub(e.SeenAt) > maxHarmGap && !r.seen.AwaitsReports {
			*e = Episode{}
		}
		return
	}
	if r.harm.IsLasting || !r.harm.Undone.IsZero() {
		e.Recovery = r.seen.Counts.Recovery(r.harm)
		e.Unproven = 0
		e.ProvenAt = r.now
	} else if r.seen.Phase >= SecondDeployment && r.harm.Since.After(e.ProvenAt) && !e.Recovery.IsShown() {
		r.harm.IsLasting = true // new bad work before any recovery is no burst
	}
	e.Since = cmp.Or(e.Since, r.harm.Since.UTC())
	e.SeenAt = r.now
	if r.isRush() {
		e.RushAt = r.now
	}
}

var textNoRecovery = message.Declare("response.no-recovery", "users have fared worse than before the release, and too little work has succeeded since to show that the harm has ended")

// escalateHarm involves people in harm that no reaction ends: a share does not move a stalled queue, and does not bring
// the work that could show a recovery.
func (r *responder) escalateHarm() Action {
	if r.state.Episode.Unproven >= r.patience() && !r.state.Episode.Recovery.IsShown() {
		return r.askAboutHarm(Unknown, textNoRecovery.New())
	}
	if r.harm != nil && !r.harm.Undone.IsZero() {
		return r.notify()
	}
	return Action{}
}

// endSearchForCause applies the answer of an operator to a question about harm.
func (r *responder) endSearchForCause() {
	r.state.Accepted = slices.DeleteFunc(slices.Clone(r.state.Accepted), func(name string) bool { return name == harmFinding })
	if r.state.Mode() == Experimenting || r.state.Mode() == Witnessing {
		r.state.Hold.Suspect = Accepted
	}
}

// excuseHarm makes the present levels of a colour, and the undone work of both, the usual ones.
func (r *responder) excuseHarm(color sdk.Color) {
	r.state.Excused = r.seen.Counts.Sample(time.Time{}, color)
	if h := r.seen.Counts.Compare(color.Other(), r.state.Baseline, r.seen.Plan.Health()); h != nil && !h.Undone.IsZero() {
		r.state.Excused = r.seen.Counts.Sample(time.Time{}, sdk.Blue, sdk.Green).Worst(r.state.Excused)
	}
	r.state.Completion.Harm = message.Message{}
	r.state.Completion.IsAccepted = r.seen.Phase == LastWatch
	r.state.Episode = Episode{}
}

// isHarmed reports whether users fare worse at present, or did so a moment ago.
func (r *responder) isHarmed() bool { return r.harm != nil || !r.state.Episode.Since.IsZero() }

func (r *responder) hasLastingHarm() bool { return r.harm != nil && r.harm.IsLasting }

// hasHarmAtPresentShare reports whether the requests since the last publish alone show lasting harm.
func (r *responder) hasHarmAtPresentShare() bool {
	return r.hasLastingHarm() && !r.harm.Since.Before(r.seen.PublishedAt)
}

// harmTime returns how long the present episode has lasted.
func (r *responder) harmTime() time.Duration { return r.now.Sub(cmp.Or(r.state.Episode.Since, r.now)) }

// isHarmOnBothColors reports whether the other colour suffers too.
func (r *responder) isHarmOnBothColors() bool {
	return r.harm != nil && r.harms.Blue != nil && r.harms.Green != nil
}

// lacksOldCode reports whether the harmed service runs only on the new code, which then answers the requests of both colours.
func (r *responder) lacksOldCode() bool {
	first := r.seen.Plan.First
	runsOn := func(color sdk.Color) bool {
		return slices.ContainsFunc(r.seen.Reports, func(p sdk.Report) bool {
			return p.Identity.Service == r.harms.Of(first).Usual.Service && p.Identity.Color == color
		})
	}
	return r.seen.Phase >= Ramp && runsOn(first) && !runsOn(first.Other())
}

// harmBlocksStep reports whether the share must not rise while users fare worse. In the ramp and while the second
// colour returns, a higher share relieves a colour that suffers alone.
func (r *responder) harmBlocksStep() bool {
	switch r.seen.Phase {
	case FirstDrain, FullLoad, LastWatch:
		return r.isHarmed()
	case Ramp:
		return r.isHarmOnBothColors() || r.undoneWorkOf(r.seen.Plan.First) != nil
	}
	return false
}

// notify tells people of the harm, once in an episode and at most once in a phase.
func (r *responder) notify(explanation ...message.Message) Action {
	if !r.hasLastingHarm() || r.state.Episode.IsTold || r.state.NotifiedIn == r.seen.Phase {
		return Action{}
	}
	r.state.Episode.IsTold = true
	r.state.NotifiedIn = r.seen.Phase
	if len(r.state.Incidents) < maxIncidents {
		r.state.Incidents = append(slices.Clip(r.state.Incidents), Incident{r.now, harmMessage(r.harm)})
	}
	return Action{Tell, Event{Reason: message.Join(harmMessage(r.harm), message.Join(explanation...))}}
}

// askAboutHarm lets an operator decide whether the release continues.
func (r *responder) askAboutHarm(cause Cause, reason message.Message) Action {
	if !r.mayAsk() {
		return Action{}
	}
	r.state.Asked = []string{harmFinding}
	if cause != Load { // that harm has ended, so there is nothing to accept
		reason = message.Join(reason, textAcceptsHarm.New())
	}
	return Action{Question, Event{Kind: Asked, Cause: cause, Reason: reason}}
}
