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
	if id := &t.counters.identity; !t.isStream.Load() || id.Color != sdk.Neutral && ch.Has(id.Service) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	ds := slices.Clone(t.Decisions())
	at := slices.IndexFunc(ds, func(d sdk.Decision) bool { return d.Channel == ch.Name && d.Color == color })
	if at < 0 || t.activity == nil || ds[at].Revision > ch.Revision {
		return
	}
	other, counter := color.Other(), t.activity.Counter(ch.Name)
	ds[at] = sdk.Decision{Channel: ch.Name, Color: other, From: other, Reason: movedStream, Revision: ch.Revision}
	counter.Begin(other)
	t.state.Store(&trailState{decisions: ds, text: t.encodeDecisions(ds)})
	if i := slices.Index(t.strayChannels, ch.Name); i >= 0 {
		t.strayChannels = slices.Delete(t.strayChannels, i, i+1)
		counter.EndStray(color)
	} else {
		counter.End(color)
	}
	t.counters.Decision(ch.Name, other, movedStream)
}

// isWebSocket reports whether a request asks for another protocol than HTTP.
func isWebSocket(r *http.Request) bool {
	upgrade := r.Header["Upgrade"]
	return len(upgrade) > 0 && !strings.EqualFold(upgrade[0], "h2c") // Java's client offers h2c in ordinary requests
}
