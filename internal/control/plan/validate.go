package plan

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	releaseNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	replicaKeyPattern  = regexp.MustCompile(`^[^/]+(/(blue|green))?$`)
)

type validationErrors []error

func (p *validationErrors) require(ok bool, field string, text message.Format, args ...any) {
	if !ok {
		*p = append(*p, &sdk.FieldError{Field: field, Err: textInvalid.NewError(sdk.ErrInvalidDocument, text.NewError(args...))})
	}
}

// Validate returns all problems of the plan. Each problem is an [sdk.FieldError]; several are
// joined.
func (p *Plan) Validate() error {
	if len(p.Stages) > 0 {
		return p.validateStages()
	}
	var v validationErrors
	v.require(p.APIVersion == sdk.APIVersion, "apiVersion", textWrongAPIVersion, p.APIVersion, sdk.APIVersion)
	v.require(p.Channel != "", "channel", textMissing)
	v.require(p.Release != "", "release", textNeedsNameOrVersions)
	v.require(p.Release == "" || releaseNamePattern.MatchString(p.Release), "release", textBadName, p.Release, value.RuleOf(releaseNamePattern))
	v.require(p.First == sdk.Blue || p.First == sdk.Green, "first", textWantColor)
	for name, n := range p.Replicas {
		v.require(n >= 0 && replicaKeyPattern.MatchString(name), "replicas."+name, textBadReplicas)
	}
	p.Drain.validate(&v, "drain", true, 100*unitsPerPercent)
	p.Ramp.validate(&v, "ramp", false, 100*unitsPerPercent)
	p.Balance.validate(&v, "balance", false, 50*unitsPerPercent)
	p.validateDeployment(&v)
	p.validateServices(&v)
	p.validateHoldTimes(&v)
	p.validateStartRate(&v)
	p.selectionOf(sdk.KindMQ).validate(&v, "messages")
	p.selectionOf(sdk.KindJob).validate(&v, "jobs")
	for _, d := range []struct {
		field string
		value time.Duration
	}{
		{"deploy.timeout", p.Deploy.Timeout}, {"deploy.warm", p.Deploy.Warm}, {"waits.timeout", p.Waits.Timeout},
		{"waits.clientTimeout", p.Waits.ClientTimeout}, {"waits.quiet", p.Waits.Quiet}, {"waits.linger", p.Waits.Linger},
		{"waits.abortLimit", p.Waits.AbortLimit}, {"waits.answer", p.Waits.Answer}, {"jitter", p.Jitter}, {"verify.finalHold", p.Verify.FinalHold},
	} {
		v.require(d.value >= 0, d.field, textNegativeDuration, d.value)
	}
	p.validateCaps(&v)
	p.validateGates(&v)
	p.validateTraceURL(&v)
	for i := range p.Notify {
		p.Notify[i].validate(&v, fmt.Sprintf("notify[%d]", i))
	}
	return errors.Join(v...)
}

func (r *Ramp) validate(v *validationErrors, field string, falling bool, end Percent) {
	last := Percent(0)
	if falling {
		last = end
	}
	for i, s := range r.Steps {
		where := fmt.Sprintf("%s.steps[%d]", field, i)
		switch {
		case falling:
			v.require(s > 0 && s < last, where, textMustDecrease, s, last)
		case s == 0:
			v.require(false, where, textZeroStep)
		default:
			v.require(s > last && s < end, where, textMustIncrease, s, last, end)
		}
		last = s
	}
}

func (p *Plan) validateStartRate(v *validationErrors) {
	v.require(p.Drain.StartRate == 0, "drain.startRate", textOnlyForRamp)
	v.require(p.Balance.StartRate == 0, "balance.startRate", textOnlyForRamp)
	if rate := p.Ramp.StartRate; rate != 0 {
		v.require(rate > 0 && !math.IsInf(rate, 1), "ramp.startRate", textBadStartRate, rate)
		v.require(len(p.Ramp.Steps) > 0, "ramp.startRate", textNeedsSteps)
		v.require(p.phaseHasHealthGate(Ramping), "ramp.startRate", textNeedsGateInPhase, Ramping)
	}
}

func (p *Plan) validateCaps(v *validationErrors) {
	v.require(p.Caps.Services >= 0, "caps.services", textNegativeCount, p.Caps.Services)
	if most := p.Caps.Share; most > 0 {
		for i, s := range p.Ramp.Steps {
			v.require(s <= most, fmt.Sprintf("ramp.steps[%d]", i), textAboveCap, s, most)
		}
	}
	for i, w := range p.Caps.Windows {
		if err := w.Validate(); err != nil {
			v.require(false, fmt.Sprintf("caps.windows[%d]", i), textCause, err)
		}
	}
}

// Open reports whether a step may begin at time t.
func (c Caps) Open(t time.Time) bool {
	return len(c.Windows) == 0 || slices.ContainsFunc(c.Windows, func(w condition.Window) bool { return w.Contains(t) })
}
