package tracing

import (
	"net/http"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// movedStream is the reason of a decision that has replaced one for a drained colour.
const movedStream sdk.Reason = "stream"

// trackedTrail is a Trail as a task of its process.
type trackedTrail Trail

// Decisions implements [sdk.Decided].
func (k *trackedTrail) Decisions() []sdk.Decision { return (*Trail)(k).Decisions() }

// LeaveColor implements [sdk.Decided]. It moves a stream to the other colour, unless the process
// itself has the drained colour. The calls that already run count in the processes that serve them.
func (k *trackedTrail) LeaveColor(ch *sdk.Channel, color sdk.Color) {
	t := (*Trail)(k)
	if !t.isStream.Load() || t.isInChannel(ch) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.activity == nil || !t.move(ch, color) {
		return
	}
	counter := t.activity.Counter(ch.Name)
	counter.Begin(color.Other())
	if i := slices.Index(t.strayChannels, ch.Name); i >= 0 {
		t.strayChannels = slices.Delete(t.strayChannels, i, i+1)
		counter.EndStray(color)
	} else {
		counter.End(color)
	}
}

// isInChannel reports whether the process has a colour of the channel. Its work never leaves that colour.
func (t *Trail) isInChannel(ch *sdk.Channel) bool {
	id := &t.counters.identity
	return id.Color != sdk.Neutral && ch.Has(id.Service)
}

// move replaces the decision for a drained colour, and reports whether it has. It keeps a decision by newer rules.
// The caller holds t.mu.
func (t *Trail) move(ch *sdk.Channel, color sdk.Color) bool {
	at := slices.IndexFunc(t.Decisions(), func(d sdk.Decision) bool { return d.Channel == ch.Name && d.Color == color })
	if at < 0 || t.Decisions()[at].Revision > ch.Revision {
		return false
	}
	ds, other := slices.Clone(t.Decisions()), color.Other()
	ds[at] = sdk.Decision{Channel: ch.Name, Color: other, From: other, Reason: movedStream, Revision: ch.Revision}
	t.state.Store(&trailState{decisions: ds, text: t.encodeDecisions(ds)})
	t.counters.Decision(ch.Name, other, movedStream)
	return true
}

// isWebSocket reports whether a request asks for another protocol than HTTP.
func isWebSocket(r *http.Request) bool {
	upgrade := r.Header["Upgrade"]
	return len(upgrade) > 0 && !strings.EqualFold(upgrade[0], "h2c") // Java's client offers h2c in ordinary requests
}
