package preview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Forecast describes the expected course of a release.
type Forecast struct {
	// Timeline has all steps, also those that the runner adds. Steps has their sums for each step of the plan.
	Timeline *timeline.Timeline `json:"-" yaml:"-"`
	Steps    []Foreseen         `json:"steps"`
	// AtLeast is the minimum duration of the release. It assumes that every process follows at once
	// and that deployments take no time.
	AtLeast time.Duration `json:"atLeast"`
	// Likely is the duration if each automatic hold ends as early as it may, and AtMost if each lasts as long as it
	// may. Both assume that nothing goes wrong, that each deployment takes Deployment, and no time for operators.
	Likely     time.Duration `json:"likely"`
	AtMost     time.Duration `json:"atMost"`
	Deployment time.Duration `json:"deployment"`
	Documents  int           `json:"documents"`
	People     int           `json:"people"`             // how often the release waits for an operator
	Begins     time.Time     `json:"begins,omitzero"`    // when the next window opens; zero: at once
	Closes     time.Time     `json:"closes,omitzero"`    // when that window closes; zero: never
	Risks      []Risk        `json:"risks,omitempty"`    // those of the gate health, then in the order of the plan
	FirstOut   time.Duration `json:"firstOut,omitempty"` // minimum time from the beginning until the first colour has its certificate
	// Detects says what the gate health can detect in the changed services during the ramp, at the present
	// traffic; zero if that is unknown or nothing.
	Detects message.Message `json:"detects,omitzero"`
	// Assumes says which traffic is unknown, and which rate the forecast uses for it; zero if all is measured.
	Assumes message.Message `json:"assumes,omitzero"`
	// Skips names the safety steps that the release would skip, with the reasons; zero if there are none.
	Skips message.Message `json:"skips,omitzero"`
	// Work says for each consumer group and job when the new code first gets it, and how much.
	Work []message.Message `json:"work,omitempty"`
	// Coverage says which work the release controls. Risks repeats its gaps.
	Coverage coverage.Coverage `json:"coverage,omitzero"`
}

// Foreseen is the forecast for one step.
type Foreseen struct {
	plan.Step
	Documents int             `json:"documents"`
	Writes    int             `json:"writes"` // number of documents that make processes write to the registry
	AtLeast   time.Duration   `json:"atLeast"`
	From      time.Duration   `json:"from"` // minimum time since the beginning of the release
	WaitsFor  message.Message `json:"waitsFor"`
}

// Look returns the forecast for a release. If a rule forbids a step, it returns the error of that
// rule.
func Look(p *plan.Plan, e Estate) (*Forecast, error) {
	ch := e.Channel()
	if ch == nil {
		ch = newIdleChannel(p, []string{"service"})
	}
	docs, err := documents(ch, p)
	if err != nil {
		return nil, err
	}
	e.Jitter = cmp.Or(p.Jitter, e.Jitter)
	e, assumes := estimateTraffic(e)
	t := previewTimeline(*p, e)
	f := &Forecast{Timeline: t, Coverage: e.Coverage, Likely: t.Left, AtMost: t.LeftAtMost, Assumes: assumes}
	f.addSteps(p, ch, docs)
	detects, healthRisks := forecastFaultDetection(p, e)
	f.Detects = detects
	f.Risks = slices.Concat(healthRisks, findRisks(p, e), f.applyTimeWindows(p.Caps, e.Now))
	f.addSkips(p, e)
	f.addWork(p, e)
	return f, nil
}

// newIdleChannel returns an idle channel for a plan without a known channel.
func newIdleChannel(p *plan.Plan, services []string) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: p.Channel, Revision: 1, State: sdk.Idle,
		Services: services, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

// drainCheckInterval returns the time between the two rounds of reports in which nothing may be in flight.
func drainCheckInterval(p *plan.Plan) time.Duration {
	return cmp.Or(p.Waits.ClientTimeout, store.DefaultClientTimeout) + time.Second
}

// waitsFor describes the condition for the end of a step, without hold time and gates.
func waitsFor(p *plan.Plan, s plan.Step) message.Message {
	switch s.Kind {
	case plan.Close:
		parts := []message.Message{textUntilConverged.New(), textUntilNoRequestsInFlight.New(drainCheckInterval(p))}
		if p.Waits.Linger > 0 {
			parts = append(parts, textUntilMessagesArrived.New(p.Waits.Linger))
		}
		if p.Waits.Quiet > 0 {
			parts = append(parts, textUntilQuietPeriod.New(p.Waits.Quiet))
		} else {
			parts = append(parts, textUntilDefaultQuietPeriod.New(store.DefaultQuietTime))
		}
		return message.Join(parts...)
	case plan.DeployTo:
		if p.Deploy.Warm > 0 {
			return textUntilWarmedUp.New(p.Deploy.Warm)
		}
		if p.IsConfigOnly() {
			return textUntilReloaded.New()
		}
		return textUntilRestarted.New()
	case plan.Person:
		if !s.Manual {
			return message.Message{} // only the hold time and the gates remain
		}
		if s.Phase != plan.Verifying {
			return textUntilDeployed.New(message.Color(s.Color))
		}
		return textUntilAccepted.New(message.Color(s.Color))
	}
	return textUntilConverged.New()
}

// causesRegistryWrites reports whether a document makes processes write to the registry.
func causesRegistryWrites(before, after *sdk.Channel) bool {
	for _, c := range sdk.Colors {
		in := before.StageOf(c) >= sdk.Registered
		if in != (after.StageOf(c) >= sdk.Registered) || PlainWeight(before, c) != PlainWeight(after, c) {
			return true
		}
	}
	return false
}

// PlainWeight returns the weight of a colour's instances, from 0 to 100, for callers without the
// SDK. The colour with the larger share has 100. A colour with a share above 0 has at least 1.
func PlainWeight(ch *sdk.Channel, color sdk.Color) int {
	if !ch.IsActive() {
		return fullWeight
	}
	own, other := ch.Share.Of(color), ch.Share.Of(color.Other())
	switch {
	case own >= other:
		return fullWeight
	case own == 0:
		return 0
	}
	return max(1, (own*fullWeight+other/2)/other)
}

const fullWeight = 100

// applyTimeWindows sets the start of the release and the end of its time window. It returns a risk if the
// release does not fit into the window.
func (f *Forecast) applyTimeWindows(caps plan.Caps, now time.Time) []Risk {
	if len(caps.Windows) == 0 || now.IsZero() {
		return nil
	}
	begins, ok := nextWindowBoundary(caps, now, true)
	if !ok {
		return []Risk{newRisk("caps.windows", riskNoWindow.New())}
	}
	if begins.After(now) {
		f.Begins = begins
	}
	closes, ok := nextWindowBoundary(caps, begins, false)
	if !ok {
		return nil
	}
	f.Closes = closes
	if room := closes.Sub(begins); f.AtMost > room {
		return []Risk{newRisk("caps.windows", riskWindowTooShort.New(f.AtLeast, f.AtMost, room.Round(time.Minute)), remedyBeginEarlier.New())}
	}
	return nil
}

// nextWindowBoundary returns the first time at which steps may begin or, if open is false, may no longer
// begin. It searches eight days.
func nextWindowBoundary(caps plan.Caps, from time.Time, open bool) (time.Time, bool) {
	if caps.Open(from) == open {
		return from, true
	}
	t := from.Truncate(time.Minute)
	for range 8 * 24 * 60 {
		if t = t.Add(time.Minute); caps.Open(t) == open {
			return t, true
		}
	}
	return time.Time{}, false
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
