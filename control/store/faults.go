package store

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Down is the blocker for a colour that is in, and has lost all processes of a service.
const Down = HoldKind(fleet.Down)

// faultsOf returns the reasons why the colours must not get more work: services without a process,
// and processes with another version than the release expects.
func (s *Store) faultsOf(ro *roster.Roster, ch *sdk.Channel, colors ...sdk.Color) (holds []Hold) {
	for _, c := range colors {
		holds = append(holds, publicBlockers(ro.Down(ch, c, s.need))...)
		if !s.cfg.allowMixedVersions {
			holds = append(holds, publicBlockers(ro.WrongVersions(ch, c))...)
		}
	}
	return holds
}

func (r *operation) faults(ro *roster.Roster, colors ...sdk.Color) []Hold {
	return r.faultsOf(ro, r.doc.Channel, colors...)
}

// awaitNoFaults blocks a step while a colour has a fault. share is the split that the step relies on.
// An operator may take traffic from a colour that is down, and all traffic from any colour. A release
// with a plan needs both colours, because it must be able to abort.
func (r *operation) awaitNoFaults(ctx context.Context, share sdk.PerColor[int]) error {
	if !r.doc.IsActive() {
		return nil
	}
	blockers := func(ro *roster.Roster) []Hold {
		return slices.DeleteFunc(r.faults(ro, sdk.Colors[:]...), func(h Hold) bool {
			c, now := h.Color, r.doc.Share
			shrinks := int64(share.Of(c))*int64(now.Of(c.Other())) < int64(now.Of(c))*int64(share.Of(c.Other()))
			return r.cfg.fence == 0 && (share.Of(c) == 0 || h.Kind == Down && shrinks)
		})
	}
	var found []Hold
	r.observe(ctx, nil)
	r.roster.With(func(ro *roster.Roster) { found = blockers(ro) })
	if len(found) == 0 {
		return nil
	}
	return r.await(ctx, "running processes with the right version", r.cfg.timeout, blockers)
}

// WaitFaultless waits until the colours that serve have processes, and all of them have the version
// that the release expects. The operations that shift traffic do this by themselves.
func (s *Store) WaitFaultless(ctx context.Context, channel string) error {
	r, err := s.loadOperation(ctx, channel)
	if err != nil {
		return err
	}
	return r.awaitNoFaults(ctx, r.doc.Share)
}

// refuseDown returns an error if the colour that would get all traffic has lost all processes of a
// service. Reports that cannot be read prove nothing, so they do not stop an abort.
func (r *operation) refuseDown(ctx context.Context, color sdk.Color) error {
	var down []Hold
	if unreadable, _ := r.observe(ctx, nil); len(unreadable) == 0 {
		r.roster.With(func(ro *roster.Roster) { down = publicBlockers(ro.Down(r.doc.Channel, color, r.need)) })
	}
	if len(down) == 0 {
		return nil
	}
	return r.refuseUnless(r.cfg.force, S2, color.String()+" cannot take all traffic: "+summarizeBlockers(down)+"; start its processes first, or use --force")
}

// only returns the split in which a colour gets all requests.
func only(color sdk.Color) sdk.PerColor[int] { return sdk.PerColor[int]{}.With(color, 1) }

// faultAdvice says how to repair each kind of fault.
var faultAdvice = map[HoldKind]string{
	Down:     "start its processes again; until then the release cannot continue or shift traffic to it",
	Outdated: "stop the process, and correct the autoscaler or deployment tool that has started it",
}

// lintFaults returns a problem for each fault of an active channel.
func (s *Store) lintFaults(ro *roster.Roster, ch *sdk.Channel) (findings []Finding) {
	for _, h := range s.faultsOf(ro, ch, sdk.Colors[:]...) {
		findings = append(findings, Finding{Problem, "channel " + ch.Name, h.String(), faultAdvice[h.Kind]})
	}
	return findings
}
