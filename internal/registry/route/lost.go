package route

import (
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// cachedLostColors saves each call the lookup in the client.
type cachedLostColors struct {
	tracer *tracing.Tracer
	colors *lostcolor.Breaker
}

func (s *Starter) lostColorsOf(tracer *tracing.Tracer) *lostcolor.Breaker {
	cached := s.lostColors.Load()
	if cached == nil || cached.tracer != tracer {
		cached = &cachedLostColors{tracer, tracer.Client().Process().LostColors}
		s.lostColors.Store(cached)
	}
	return cached.colors
}

// avoidsColor reports whether an attempt must not go to its colour, because Nacos has lost that colour and its calls
// fail. A probe stays one until its attempt has ended, because an adapter may pick several times for one attempt.
func (c *Call) avoidsColor(d *sdk.Decision, service string) bool {
	if d.Color == sdk.Neutral || d.Refused || c.isProbe.Load() {
		return false
	}
	isAdmitted, isProbe := c.lostColors.Admit(service, outcome.Color(d.Color))
	if isProbe {
		c.isProbe.Store(true)
	}
	return !isAdmitted
}

// divert gives an attempt the instances of the other colour, if there are any and the channel allows crossings. The
// stage of that colour does not matter: a drained process enables itself only if it sees no other live colour.
func divert[T comparable](c *Call, v *view.View[T], p *view.Picked[T]) {
	ch := c.rules.Channel(p.Decision.Channel)
	if ch == nil || ch.WhenEmpty == sdk.Fail {
		return
	}
	other := p.Decision.Color.Other()
	if instances := v.InstancesOfColor(c.rules, other); len(instances) > 0 {
		p.Instances, p.Decision.Color, p.Decision.Reason = instances, other, sdk.Corrected
	}
}
