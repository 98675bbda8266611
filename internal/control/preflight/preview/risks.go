package preview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/coverage"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Risk describes a possible problem of a release.
type Risk struct {
	Field string          `json:"field"` // of the plan; "" if the plan is not the cause
	Text  message.Message `json:"text"`
	Mend  message.Message `json:"mend,omitzero"` // what the operator can do
	// Code identifies the kind of risk. docs/troubleshooting.md explains each.
	Code string `json:"code,omitempty"`
}

// newRisk returns a risk with the code of its text.
func newRisk(field string, text message.Message, remedies ...message.Message) Risk {
	return Risk{Field: field, Text: text, Mend: message.Join(remedies...), Code: strings.TrimPrefix(text.Code(), "risk.")}
}

// String returns the risk as one line of text.
func (r Risk) String() string {
	text := r.Text.String()
	if r.Field != "" {
		text = r.Field + ": " + text
	}
	if !r.Mend.IsZero() {
		text += " (" + r.Mend.String() + ")"
	}
	if r.Code != "" {
		text += " [" + r.Code + "]"
	}
	return text
}

// maxWeightChanges is the number of weight changes above which Look reports a risk. Some callers without
// the SDK make new connections after each change.
const maxWeightChanges = 10

func findRisks(p *plan.Plan, e Estate) []Risk {
	hasPlainCallers := e.mayHavePlainCallers()
	found := slices.Concat(setupRisks(p, e), channelRisks(p, e), holdTimeRisks(p, e, hasPlainCallers))
	if hasPlainCallers {
		found = append(found, weightRisks(p)...)
	}
	return slices.Concat(found, startRisks(p, e, hasPlainCallers), gateRisks(p, e))
}

// mayHavePlainCallers reports whether callers may follow only the weights of instances. Processes that have counted
// their callers know that; until then, the call graph gives a hint.
func (e Estate) mayHavePlainCallers() bool {
	services := e.Coverage.Services
	switch {
	case e.Channel() == nil, len(e.Reports) == 0, len(e.Channels[0].External) > 0:
		return true
	case len(services) == 0, slices.ContainsFunc(services, func(s coverage.Service) bool { return !s.IsExamined }):
		return reporting.MayHavePlainCallers(e.Channel(), e.Reports)
	}
	return slices.ContainsFunc(services, func(s coverage.Service) bool { return s.HasWeightedCallers }) ||
		slices.ContainsFunc(e.Coverage.Gaps, func(g coverage.Gap) bool { return g.Kind == census.PlainCallers })
}

// changesConsumer reports whether a changed service has consumers.
func changesConsumer(p *plan.Plan, e Estate) bool {
	changed := changedServices(p, e)
	return slices.ContainsFunc(e.Reports, func(r sdk.Report) bool {
		return len(r.Messages.Consumers) > 0 && slices.Contains(changed, r.Identity.Service)
	})
}

func channelRisks(p *plan.Plan, e Estate) (found []Risk) {
	if e.Channel() == nil {
		return nil
	}
	if e.Channel().IsActive() {
		found = append(found, newRisk("channel", riskReleaseInProgress.New(), remedyWaitOrReplace.New()))
	}
	if rules := ramp.RulesPointingAt(e.Channel(), p.First.Other(), e.Now); len(rules) > 0 && len(p.Ramp.Steps) > 0 {
		found = append(found, newRisk("channel", riskRulesKeepOldCode.New(message.Color(p.First.Other()), strings.Join(rules, ", ")), remedyRemoveRules.New(p.Channel)))
	}
	if e.hasMigratedGroups() && changesConsumer(p, e) {
		found = append(found, newRisk("ramp", riskBacklog.New(message.Color(p.First)), remedyPauseForBacklog.New()))
	}
	return found
}

// holdTimeRisks returns the risks of hold times that are too short to observe the new code.
func holdTimeRisks(p *plan.Plan, e Estate, hasPlainCallers bool) []Risk {
	var found []Risk
	for _, r := range []struct {
		field string
		ramp  plan.Ramp
	}{{"drain", p.Drain}, {"ramp", p.Ramp}, {"balance", p.Balance}} {
		if hasPlainCallers && len(r.ramp.Steps) > 0 && !r.ramp.Manual && r.ramp.Hold < e.Jitter {
			found = append(found, newRisk(r.field+".hold", riskHoldBelowJitter.New(r.ramp.Hold, e.Jitter), remedyLongerHold.New()))
		}
	}
	switch {
	case len(p.Ramp.Steps) == 0:
		found = append(found, newRisk("ramp.steps", riskNoRamp.New(), remedyAddRamp.New()))
	case p.Ramp.Hold+p.Ramp.MaxHold == 0 && !p.Ramp.Manual:
		found = append(found, newRisk("ramp.hold", riskNoRampHold.New(), remedyAddHold.New()))
	}
	if p.Verify.Hold+p.Verify.MaxHold == 0 && !p.Verify.Manual && !paceOf(p, e).AddsHolds() {
		found = append(found, newRisk("verify", riskNoVerification.New(), remedyAddHold.New()))
	}
	return found
}

// weightRisks returns the risks for callers without the SDK, which use only the weights of
// instances.
func weightRisks(p *plan.Plan) []Risk {
	found := []Risk{newRisk("", riskMinimumWeight.New(formatPercent(1, fullWeight+1), message.Color(p.First)), remedyAddSDK.New())}
	steps := 0
	var deviations []message.Message
	for _, s := range p.Steps() {
		if s.Kind != plan.Share {
			continue
		}
		steps++
		ch := newIdleChannel(p, []string{"service"})
		ch.State, ch.Share = sdk.Active, s.Share
		color := sdk.Blue
		if s.Share.Blue > s.Share.Green {
			color = sdk.Green
		}
		own, plain := s.Share.Of(color), PlainWeight(ch, color)
		want := float64(own) / float64(s.Share.Blue+s.Share.Green)
		got := float64(plain) / float64(plain+fullWeight)
		if own > 0 && (got > 1.2*want || got < want/1.2) {
			deviations = append(deviations, riskRoundedWeightAtStep.New(formatPercent(plain, plain+fullWeight), formatPercent(own, s.Share.Blue+s.Share.Green), s.Share.Blue, s.Share.Green))
		}
	}
	if len(deviations) > 0 {
		found = append(found, newRisk("", riskRoundedWeights.New(message.Join(deviations...))))
	}
	if steps > maxWeightChanges {
		found = append(found, newRisk("", riskManyWeightChanges.New(steps), remedyFewerSteps.New()))
	}
	return found
}

func formatPercent(part, whole int) string {
	p := 100 * float64(part) / float64(max(whole, 1))
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", p), "0"), ".") + "%"
}
