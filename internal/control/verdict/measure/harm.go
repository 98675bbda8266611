package measure

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LeadingColor returns the colour by whose harm a phase is judged. It has all requests, or it is the reference for the
// other colour.
func LeadingColor(s response.State, p response.Phase, first sdk.Color) sdk.Color {
	if p < response.FullLoad || s.Spared() == first {
		return first.Other()
	}
	return first
}

// compareWithBaseline finds the harm on both colours, and follows the episode of the leading harm.
func (m *meter) compareWithBaseline() {
	leading := LeadingColor(m.decided, m.Phase, m.Plan.First)
	bystandersLast := slices.Concat(m.withoutBystanders(m.memory.Baseline), m.memory.Baseline.Only(m.bystanders()...))
	m.memory.Silence = m.memory.Silence.Follow(m.Counts, bystandersLast)
	m.Counts = m.Counts.With(m.memory.Silence)
	m.excuseCancellations()
	m.memory.Harm = HarmText(Welfare(m.memory, *m.Observation, leading).First(finding.Harm))
	if m.ExcusesHarm(m.decided) {
		m.excuseHarm(leading)
	}
	if m.IsOverridden {
		return
	}
	usual := m.memory.Baseline.Worst(m.memory.Excused)
	m.compareBystanders(usual)
	usual = m.withoutBystanders(usual)
	own := m.Counts.Compare(leading, usual, m.Plan.Health())
	var other *baseline.Harm
	if m.Share.Of(leading.Other()) > 0 {
		other = m.Counts.Compare(leading.Other(), usual, m.Plan.Health())
	}
	m.followEpisode(m.leadingHarm(own, other), leading)
	m.addHarm(own, other)
	m.addHarm(other, own)
	m.addUpWork()
}

// excuseCancellations takes the cancelled calls to unchanged code out of the counts. A service that is in neither list
// of the relations counts as changed.
func (m *meter) excuseCancellations() {
	unchanged := slices.Concat(m.memory.Relations.Neighbors, m.memory.Relations.Bystanders)
	m.Counts = m.Counts.ExcuseCancellations(unchanged, m.memory.Baseline, m.Plan.Health())
}

// leadingHarm returns the harm of the leading colour, or else the work that the other colour does not do. Queues stay
// with a colour whatever its share, so from the ramp on that harm counts on either colour. Each harm may be nil.
func (m *meter) leadingHarm(own, other *baseline.Harm) *baseline.Harm {
	hasQueues := m.Phase >= response.Ramp && m.decided.Mode() != response.Sparing
	if hasQueues && other.IsUndone() {
		return cmp.Or(own, other)
	}
	return own
}

// followEpisode adds the leading harm, which may be nil. It marks the harm as lasting if its episode shows that.
func (m *meter) followEpisode(h *baseline.Harm, leading sdk.Color) {
	e := &m.memory.Episode
	if h == nil {
		*e = e.withoutHarm(m.Observation, leading, m.now)
		return
	}
	*e, h.IsLasting = e.withHarm(h, m.Observation, leading, m.now)
	if e.Exists() && m.decided.IsRush(m.growth.Recent) {
		e.RushAt = m.now
	}
	f := h.Finding()
	m.memory.Harm = cmp.Or(m.memory.Harm, HarmText(f))
	f.Processes = nameProcesses(m.Reports, f.Service, f.Color)
	m.add(finding.LeadingHarm, f)
}

// addHarm adds the findings for the harm of one colour. Each harm may be nil.
func (m *meter) addHarm(h, onOtherColor *baseline.Harm) {
	if h == nil {
		return
	}
	f := h.Finding()
	m.add(finding.Harm, f)
	if !onOtherColor.IsUndone() && m.stallsAlone(h) {
		m.add(finding.StallsAlone, f)
	}
	isNewCode := m.Phase >= response.Ramp && f.Color == m.Plan.First
	runsAlone := runsOn(m.Reports, f.Service, f.Color) && !runsOn(m.Reports, f.Service, f.Color.Other())
	if isNewCode && runsAlone {
		m.add(finding.NoOldCode, f)
	}
}

// stallsAlone reports whether work waits on a colour, while the other one does the same kind of work. Such harm leaves
// no results by which the colours could be compared.
func (m *meter) stallsAlone(h *baseline.Harm) bool {
	const minDone, lookBack = 20, 15 * time.Second
	if !h.IsLasting || !h.IsUndone() {
		return false
	}
	done := func(c sdk.Color) int64 { return m.Counts.Served(h.Usual, m.now.Add(-lookBack), nil, c).Done }
	return done(h.Color) == 0 && done(h.Color.Other()) >= minDone
}

// excuseHarm makes the present levels of a colour, and the undone work of both, the usual ones.
func (m *meter) excuseHarm(color sdk.Color) {
	m.memory.Excused = m.Counts.Sample(time.Time{}, color)
	if m.Counts.Compare(color.Other(), m.memory.Baseline, m.Plan.Health()).IsUndone() {
		m.memory.Excused = m.Counts.Sample(time.Time{}, sdk.Blue, sdk.Green).Worst(m.memory.Excused)
	}
	m.memory.Episode = Episode{}
}

// addUpWork adds the newest work to the total that it belongs to.
func (m *meter) addUpWork() {
	t := &m.memory.Totals
	if m.Phase == response.FirstDeployment { // the code may be other code than before an abort
		*t = Totals{Old: t.Old}
	}
	expectsDifference := m.Plan.Health() != nil && len(m.Plan.Health().Expect) > 0
	var old, intended, watched []sdk.Color
	switch {
	case m.Phase >= response.SecondDeployment:
		watched = sdk.Colors[:]
	case m.found.Has(finding.LeadingHarm), m.memory.Episode.Exists():
	case m.Phase < response.FullLoad:
		old = []sdk.Color{m.Plan.First.Other()}
	case expectsDifference, m.decided.HasAcceptedDifference():
		intended = []sdk.Color{m.Plan.First}
	}
	if m.RestartsLastWatch(m.decided) {
		t.RestartLastWatch()
	}
	t.Old = t.Old.Add(m.Counts, m.memory.Baseline, old...)
	t.Intended = t.Intended.Add(m.Counts, m.memory.Baseline, intended...)
	t.Watched = t.Watched.Add(m.Counts, m.memory.Baseline.Without(m.passingOn...).WithCallsTo(m.bystanders()), watched...)
}
