package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithHostChecks tells the runner that this process will also run the releases that it begins. [Runner.Begin] and
// [Runner.Replace] then refuse a plan that this host cannot deploy, and a server that lacks an ability.
func WithHostChecks() Option { return optionFunc(func(r *Runner) { r.checksHost = true }) }

// checkServices returns an error if the services that a plan names do not fit its channel.
func checkServices(p *plan.Plan, ch *sdk.Channel) error {
	found := preflight.Run(&preflight.Snapshot{Plan: p, Channels: []*preflight.Channel{{Channel: ch}}}, preflight.Begin)
	return newRefusal(ch.Name, slices.DeleteFunc(found, func(f preflight.Finding) bool { return f.Cause != preflight.InvalidPlan }))
}

// findSetupFaults runs the checks of a moment for a release that is not stored yet.
func (r *Runner) findSetupFaults(ctx context.Context, rec *record.Record, ch *sdk.Channel, at preflight.Moment) (preflight.Findings, error) {
	s, err := r.client().Fenced(rec).ReadSetup(ctx, ch)
	if err != nil {
		return nil, err
	}
	s.Plan, s.MayHaveNewCode = rec.ParsedPlan(), nil
	if s.Waivers &^= preflight.ByHand; !rec.MayBegin(clock.Now()) {
		s.Waivers |= preflight.ActivatesAnotherTime
	}
	if r.checksHost {
		s.Host = steps.AskHost(ctx, rec.ParsedPlan(), r.deployer)
	}
	if r.checksHost && at == preflight.Begin {
		s.LackingAbilities = r.store.CheckAbilities(ctx)
	}
	return preflight.Run(s, at), nil
}

// refuseFaultySetup returns an error if a check refuses the release. Its first step emits the warnings.
func (r *Runner) refuseFaultySetup(ctx context.Context, rec *record.Record, ch *sdk.Channel) error {
	found, err := r.findSetupFaults(ctx, rec, ch, preflight.Begin)
	for _, f := range found {
		if f.IsWaived && r.store.IsForced() { // a dry run is forced, and has no first step
			r.log.Warn("release: a check has failed: "+f.String(), "channel", ch.Name)
		}
	}
	return cmp.Or(err, newRefusal(ch.Name, found))
}

// newRefusal returns the error for the findings that refuse a release, or nil.
func newRefusal(channel string, found preflight.Findings) error {
	switch refusals := found.With(preflight.Refuse); {
	case len(refusals) == 0:
		return nil
	case refusals.AreCausedBy(preflight.InvalidPlan):
		return textInvalidField.NewError(refusals[0].Field, refusals[0].Message())
	case refusals.AreCausedBy(preflight.OtherRelease):
		return newRuleError(channel, transition.RuleS3, refusals)
	default:
		return newRuleError(channel, transition.RuleStepOrder, refusals)
	}
}

// newRuleError returns an error that wraps a [transition.RuleError], and keeps the codes of the findings.
func newRuleError(channel string, rule transition.Rule, refusals preflight.Findings) error {
	return message.Error(textRefused.New(channel, refusals.Message()), &transition.RuleError{Channel: channel, Rule: rule, Detail: refusals.Message()})
}

// BeginPreview says whether a release would begin. It would if Refusals and Waits are empty.
type BeginPreview struct {
	// Refusals lists why [Runner.Begin] would return an error.
	Refusals []Obstacle `json:"refusals,omitempty"`
	// Waits lists what the first step would wait for, until its time limit.
	Waits []Obstacle `json:"waits,omitempty"`
	// Instead says why there is no new release, although nothing is wrong: the plan changes nothing, or its release is stored.
	Instead string `json:"instead,omitempty"`
	// Awaits names a release that is rolling back by itself. The plan can be checked only after its end.
	Awaits string `json:"awaits,omitempty"`
	// Replaces names the unfinished release that is in the way, if [Runner.Replace] would replace it. All other fields
	// then describe that call, and First is the colour with which it would begin.
	Replaces string    `json:"replaces,omitempty"`
	First    sdk.Color `json:"first,omitzero"`
	// IsUnchanged means that the versions and documents of the plan are in force already.
	IsUnchanged bool `json:"unchanged,omitempty"`
	// Unknown lists what the preview cannot know.
	Unknown []string `json:"unknown,omitempty"`
}

// Obstacle is one reason why a release does not begin.
type Obstacle struct {
	Code string `json:"code,omitempty"` // of the check; "" if the plan does not fit the stored release or its versions
	Text string `json:"text"`           // with the remedy and the code
}

// PreviewBegin says whether [Runner.BeginStage] would store the release, and whether its first step would wait. For a
// hotfix, it previews [Runner.Replace]. It prepares the release as they do, and stores nothing. So it also
// waits 10 s for a service without a process to reconnect.
func (r *Runner) PreviewBegin(ctx context.Context, text, stage string) (*BeginPreview, error) {
	b, err := r.readPendingRelease(ctx, text, stage)
	if err != nil {
		return nil, err
	}
	preview := &BeginPreview{Unknown: r.describeUnknowns(b.record.ParsedPlan())}
	last := b.previousRelease
	if r.checkNotRollingBack(ctx, last) != nil && last.Release() != b.record.Release() {
		preview.Awaits = last.Release()
		return preview, nil
	}
	if b.isReplacement = last != nil && r.MayReplace(ctx, last, b.record.ParsedPlan()); b.isReplacement {
		r = r.asUrgent()
	}
	var refusal error
	if isStored := last != nil && last.Release() == b.record.Release() && last.Stage == stage && last.State.Status != record.GivenUp; isStored && !b.isReplacement && !r.BeginsAgain(ctx, last) {
		if _, refusal = r.CheckRepeat(ctx, last, text); refusal == nil {
			preview.Instead = fmt.Sprintf("release %s is stored, and is %s", last.Release(), last.State.StatusText())
			return preview, nil
		}
	} else if refusal = r.withoutLog().prepareRelease(ctx, &b); errors.Is(refusal, ErrUnchanged) {
		preview.Instead, preview.IsUnchanged = refusal.Error(), true
		return preview, nil
	}
	if b.isReplacement {
		preview.Replaces, preview.First = last.Release(), b.record.First()
	}
	if refusal != nil {
		preview.Refusals = []Obstacle{{Text: refusal.Error()}}
	}
	found, err := r.findSetupFaults(ctx, b.record, b.channelDoc.Channel, preflight.Plan)
	preview.Refusals, preview.Waits = append(preview.Refusals, toObstacles(found.With(preflight.Refuse))...), toObstacles(found.With(preflight.Wait))
	return preview, err
}

func toObstacles(found preflight.Findings) (all []Obstacle) {
	for _, f := range found {
		text := f.String()
		if f.Cause == preflight.InvalidPlan {
			text = f.Field + ": " + text
		}
		all = append(all, Obstacle{f.Code, text})
	}
	return all
}

func (r *Runner) describeUnknowns(p *plan.Plan) (lines []string) {
	var needs []string
	switch p.Deploy.Method().(type) {
	case plan.Command:
		needs = append(needs, "can start deploy.command")
	case plan.URL:
		needs = append(needs, "reaches deploy.url")
	}
	if len(p.Notify) > 0 || slices.ContainsFunc(p.Gates, func(g plan.Gate) bool { return len(g.HeadersFromEnv) > 0 }) {
		needs = append(needs, "has the variables that the plan names")
	}
	if host := strings.Join(needs, " and "); host != "" && r.checksHost {
		lines = append(lines, "whether another host than this one "+host)
	} else if host != "" {
		lines = append(lines, "whether the host of the runner "+host)
	}
	return append(lines, "whether Nacos has all abilities, because that test writes; bluegreen lint does it")
}
