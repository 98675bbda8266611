package metrics

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	stages   = []string{sdk.Out.String(), sdk.Registered.String(), sdk.Consuming.String(), sdk.Full.String()}
	kinds    = []store.HoldKind{store.Missing, store.Short, store.Behind, store.Blind, store.Differs, store.Outdated, store.Down}
	states   = []string{string(gate.NoEvidence), string(gate.Undecided), string(gate.Healthy), string(gate.Worse)}
	statuses = []string{
		string(run.Running), string(run.Holding), string(run.Waiting), string(run.Paused), string(run.Failed),
		string(run.Aborting), string(run.Aborted), string(run.Completed), string(run.GivenUp),
	}
)

// processes counts the processes that report, and those that report a problem.
func (b *batch) processes(reports []sdk.Report) {
	type group struct {
		service string
		color   sdk.Color
	}
	count, bad := map[group]int{}, map[group]int{}
	for i := range reports {
		g := group{reports[i].Identity.Service, reports[i].Identity.Color}
		count[g]++
		if len(reports[i].Problems) > 0 || reports[i].Origin != sdk.FromSource {
			bad[g]++
		}
	}
	for g, n := range count {
		b.add(processCount, float64(n), g.service, g.color.String())
		b.add(problemCount, float64(bad[g]), g.service, g.color.String())
	}
}

// channel adds the metrics of a channel.
func (b *batch) channel(c *channel, reports []sdk.Report) {
	b.flag(readable, c.status != nil, c.name)
	if c.status == nil {
		return
	}
	ch := c.status.Channel
	b.flag(active, ch.IsActive(), ch.Name)
	b.add(revision, float64(ch.Revision), ch.Name)
	b.following(c.status)
	b.colors(ch, reports)
	for _, cert := range c.status.Certificates {
		labels := []string{ch.Name, cert.Color.String()}
		b.add(certified, seconds(cert.At), labels...)
		b.flag(revoked, cert.Revoked != nil, labels...)
		b.flag(forced, len(cert.Forced) > 0, labels...)
	}
	b.health(c.name, c.health)
	if c.release != nil {
		b.release(c.release)
	}
}

// health adds the verdict on the new code, while the colours are compared.
func (b *batch) health(channel string, h *gate.Health) {
	if h == nil {
		return
	}
	b.oneOf(channelHealth, string(h.State), states, channel, h.New.String())
	for service, state := range h.Services {
		b.oneOf(serviceHealth, string(state), states, channel, service)
	}
}

// following counts the processes that follow the channel's rules, and the blockers of its next
// step.
func (b *batch) following(st *store.Status) {
	type group struct {
		service   string
		color     sdk.Color
		converged bool
	}
	name := st.Channel.Name
	count, inside := map[group]int{}, 0
	for _, s := range st.Channel.Services {
		for _, c := range sdk.Colors {
			count[group{s, c, true}], count[group{s, c, false}] = 0, 0
		}
	}
	for i := range st.Processes {
		p := &st.Processes[i]
		count[group{p.Service, p.Color, p.Converged}]++
		if p.Converged {
			inside++
		}
	}
	for g, n := range count {
		b.add(converged, float64(n), name, g.service, g.color.String(), boolean(g.converged))
	}
	b.add(outside, float64(st.Converged-inside), name, boolean(true))
	b.add(outside, float64(st.Others-st.Converged+inside), name, boolean(false))
	held := map[store.HoldKind]int{}
	for _, k := range kinds {
		held[k] = 0
	}
	for _, h := range st.Holds {
		held[h.Kind]++
	}
	for _, k := range slices.Sorted(maps.Keys(held)) {
		b.add(holds, float64(held[k]), name, string(k))
	}
}

// colors adds the share, the stage and the load of each colour.
func (b *batch) colors(ch *sdk.Channel, reports []sdk.Report) {
	var flight sdk.PerColor[int64]
	drawn := gate.Drawn(ch, reports)
	work := map[sdk.Color]map[string]int{sdk.Blue: {}, sdk.Green: {}}
	for i := range reports {
		r, _ := reports[i].Of(ch.Name)
		for _, c := range sdk.Colors {
			flight = flight.With(c, flight.Of(c)+r.InFlight.Of(c))
		}
		for _, w := range r.Work {
			if own := work[reports[i].Identity.Color]; own != nil && !w.Quiet() {
				own[w.Kind]++
			}
		}
	}
	for _, c := range sdk.Colors {
		labels := []string{ch.Name, c.String()}
		b.add(shareWanted, gate.Part(ch.Share, c), labels...)
		if sum := drawn.Blue + drawn.Green; sum > 0 {
			b.add(shareIs, drawn.Of(c)/sum, labels...)
		}
		b.oneOf(stage, ch.StageOf(c).String(), stages, labels...)
		b.add(inFlight, float64(flight.Of(c)), labels...)
		for _, kind := range []string{sdk.KindMQ, sdk.KindJob} {
			b.add(undrained, float64(work[c][kind]), append(labels[:2:2], kind)...)
		}
	}
}

// release adds the progress of a release.
func (b *batch) release(r *run.Record) {
	step, steps := r.Step(), r.Machine().Steps(r.State)
	b.add(releaseInfo, 1, r.Channel, r.Release(), string(step.Phase), step.String())
	b.oneOf(releaseStatus, string(r.State.Status), statuses, r.Channel)
	b.add(releaseSince, seconds(r.Since), r.Channel)
	b.add(releaseStep, float64(min(r.State.At+1, len(steps))), r.Channel)
	b.add(releaseSteps, float64(len(steps)), r.Channel)
	passed, overridden, failed := 0, 0, 0
	for _, s := range steps[:min(r.State.At, len(steps))] {
		passed += len(s.Before) + len(s.Gates) + len(s.During)
	}
	for _, c := range r.Log {
		switch c.Input {
		case run.GateBad:
			failed++
		case run.Override:
			overridden++
		}
	}
	b.add(releaseGates, float64(max(0, passed-overridden)), r.Channel, "passed")
	b.add(releaseGates, float64(overridden), r.Channel, "overridden")
	b.add(releaseGates, float64(failed), r.Channel, "failed")
}

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
