package measure

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Episode is a time in which users fare worse than in the baseline. The zero value means that they do not.
type Episode struct {
	Since  time.Time `yaml:"since,omitempty"`  // the other fields are zero without it
	SeenAt time.Time `yaml:"seenAt,omitempty"` // the last time with harm; not after CheckedAt
	RushAt time.Time `yaml:"rushAt,omitempty"` // the last time at which a rush could explain it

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
	// maxEpisodeGap is the time without harm after which new harm may have another cause.
	maxEpisodeGap = time.Minute
)

// Exists reports whether e is an episode, and not the zero value.
func (e Episode) Exists() bool { return !e.Since.IsZero() }

func (e Episode) sinceCheck(now time.Time) time.Duration {
	return now.Sub(cmp.Or(e.CheckedAt, e.SeenAt))
}

// withoutHarm returns the episode after a comparison of a colour has found nothing. It ends when later work shows a recovery.
func (e Episode) withoutHarm(o *Observation, color sdk.Color, now time.Time) Episode {
	if !e.Exists() {
		return e
	}
	e.Unproven += min(e.sinceCheck(now), maxHarmGap)
	e.CheckedAt = now
	e.Recovery = e.Recovery.Add(o.Counts, color)
	hasEnded := e.Recovery.IsShown() && now.Sub(e.SeenAt) > maxHarmGap
	if hasEnded && !o.AwaitsReports {
		return Episode{}
	}
	return e
}

// withHarm returns the episode after a comparison of a colour has found harm, and whether that harm is lasting. Only
// lasting harm begins an episode.
func (e Episode) withHarm(h *baseline.Harm, o *Observation, color sdk.Color, now time.Time) (_ Episode, isLasting bool) {
	mayBeOtherHarm := h.IsLasting || e.sinceCheck(now) > maxEpisodeGap
	if mayBeOtherHarm && now.Sub(e.SeenAt) > maxEpisodeGap {
		e = Episode{}
	}
	if !e.Exists() && !h.IsLasting {
		return e, false
	}
	e.Since = cmp.Or(e.Since, h.Since.UTC())
	e.SeenAt = now
	e.CheckedAt = now
	if h.IsLasting || h.IsUndone() {
		e.Recovery = o.Counts.Recovery(h)
		e.Unproven = 0
		e.ProvenAt = now
		return e, h.IsLasting
	}
	e.Recovery = e.Recovery.Add(o.Counts, color)
	isRelapse := h.Since.After(e.ProvenAt) && !e.Recovery.IsShown() // new bad work before any recovery is no burst
	return e, isRelapse && o.Phase >= response.SecondDeployment
}

func (e Episode) findings(now time.Time) (found finding.List) {
	if e.Exists() {
		found = append(found, finding.Finding{Kind: finding.Episode, Since: e.Since})
	}
	if !e.Recovery.IsShown() {
		found = append(found, finding.Finding{Kind: finding.Unrecovered, Since: now.Add(-e.Unproven)})
	}
	return found
}
