package metrics

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	stageNames      = []string{sdk.Out.String(), sdk.Registered.String(), sdk.Consuming.String(), sdk.Full.String()}
	blockerKinds    = []fleet.BlockerKind{fleet.KindMissing, fleet.KindShort, fleet.KindBehind, fleet.KindBlind, fleet.KindDiffers, fleet.KindOutdated, fleet.KindDown, fleet.KindUnlisted, fleet.KindBypassed}
	healthStates    = []string{string(verdict.NoEvidence), string(verdict.Undecided), string(verdict.Healthy), string(verdict.Worse), string(verdict.Different)}
	releaseStatuses = []string{
		string(record.Running), string(record.Holding), string(record.Waiting), string(record.Paused), string(record.Failed),
		string(record.Aborting), string(record.Aborted), string(record.Completed), string(record.GivenUp),
	}
)

// addProcessMetrics counts the processes that report, and those that report a problem.
func (b *metricList) addProcessMetrics(reports []sdk.Report) {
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
		b.add(processesWithProblems, float64(bad[g]), g.service, g.color.String())
	}
}

// addChannelMetrics adds the metrics of a channel.
func (b *metricList) addChannelMetrics(c *status.ChannelState) {
	b.addBool(channelReadable, c.Problem == nil, c.Name)
	if c.Problem != nil {
		return
	}
	ch := c.Doc
	b.addBool(channelActive, ch.IsActive(), ch.Name)
	b.add(channelRevision, float64(ch.Revision), ch.Name)
	b.addConvergenceMetrics(c.Board.Status, c.Bystanders)
	b.addColorMetrics(ch, c.Reports)
	for _, cert := range c.Board.Certificates {
		labels := []string{ch.Name, cert.Color.String()}
		b.add(certificateTime, unixSeconds(cert.At), labels...)
		b.addBool(certificateRevoked, cert.Revoked != nil, labels...)
		b.addBool(certificateForced, len(cert.Forced) > 0, labels...)
	}
	b.addHealthMetrics(c.Name, c.Board.Health)
	if c.Release != nil {
		b.addReleaseMetrics(c.Release)
		b.addBool(releaseUnattended, c.Board.HasNoRunner, c.Name)
	}
}

// addHealthMetrics adds the verdict on the new code, while the colours are compared.
func (b *metricList) addHealthMetrics(channel string, h *verdict.Health) {
	if h == nil {
		return
	}
	b.addEnum(channelHealth, string(h.State), healthStates, channel, h.New.String())
	for service, state := range h.Services {
		b.addEnum(serviceHealth, string(state), healthStates, channel, service)
	}
}

// addConvergenceMetrics counts the processes that follow the channel's rules, and the blockers of its next
// step.
func (b *metricList) addConvergenceMetrics(st *store.Status, bystanders fleet.Bystanders) {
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
		b.add(channelProcesses, float64(n), name, g.service, g.color.String(), boolLabel(g.converged))
	}
	b.add(processesOutsideChannel, float64(st.Converged-inside), name, boolLabel(true))
	b.add(processesOutsideChannel, float64(st.Others-st.Converged+inside), name, boolLabel(false))
	countByKind := map[fleet.BlockerKind]int{}
	for _, k := range blockerKinds {
		countByKind[k] = 0
	}
	countByKind[fleet.KindBehind] = bystanders.Behind
	for _, h := range st.Holds {
		countByKind[h.Kind]++
	}
	for _, k := range slices.Sorted(maps.Keys(countByKind)) {
		b.add(blockerCount, float64(countByKind[k]), name, string(k))
	}
}

// addColorMetrics adds the share, the stage and the load of each colour.
func (b *metricList) addColorMetrics(ch *sdk.Channel, reports []sdk.Report) {
	var flight sdk.PerColor[int64]
	drawn := verdict.Drawn(ch, reports)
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
		b.add(configuredShare, verdict.Part(ch.Share, c), labels...)
		if sum := drawn.Blue + drawn.Green; sum > 0 {
			b.add(measuredShare, drawn.Of(c)/sum, labels...)
		}
		b.addEnum(colorStage, ch.StageOf(c).String(), stageNames, labels...)
		b.add(requestsInFlight, float64(flight.Of(c)), labels...)
		for _, kind := range []string{sdk.KindMQ, sdk.KindJob} {
			b.add(undrainedWork, float64(work[c][kind]), append(labels[:2:2], kind)...)
		}
	}
}

// statusForAlerts returns the status of a release. The rollback after an abort by a gate counts as a part of that abort, which
// alone is too short for a scrape.
func statusForAlerts(r *record.Record) record.Status {
	if r.State.Status == record.Running && r.IsInOwnRollback() && r.HasOwnRollback() {
		return record.Aborting
	}
	return r.State.Status
}

// addReleaseMetrics adds the progress of a release.
func (b *metricList) addReleaseMetrics(r *record.Record) {
	step, steps := r.Step(), r.Machine().Steps(r.State)
	b.add(releaseInfo, 1, r.Channel, r.Release(), string(step.Phase), step.String())
	b.addEnum(releaseStatus, string(statusForAlerts(r)), releaseStatuses, r.Channel)
	b.add(releaseStatusTimestamp, unixSeconds(r.Since), r.Channel)
	b.add(releaseCurrentStep, float64(min(r.State.At+1, len(steps))), r.Channel)
	b.add(releaseStepCount, float64(len(steps)), r.Channel)
	passed, overridden, failed := 0, 0, 0
	for _, s := range steps[:min(r.State.At, len(steps))] {
		passed += len(s.Before) + len(s.Gates) + len(s.During)
	}
	for _, c := range r.Log {
		switch c.Input {
		case record.GateBad:
			failed++
		case record.Override:
			overridden++
		}
	}
	b.add(releaseGateResults, float64(max(0, passed-overridden)), r.Channel, "passed")
	b.add(releaseGateResults, float64(overridden), r.Channel, "overridden")
	b.add(releaseGateResults, float64(failed), r.Channel, "failed")
}

func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
