package store

import (
	"context"

	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// faultsOf returns the reasons why the colours must not get more work: processes with another version
// than the release expects.
func (s *Store) faultsOf(ro *roster.Roster, ch *sdk.Channel, colors ...sdk.Color) (holds []Hold) {
	for _, c := range colors {
		if !s.cfg.allowMixedVersions {
			holds = append(holds, publicBlockers(ro.WrongVersions(ch, c))...)
		}
	}
	return holds
}

func (r *operation) faults(ro *roster.Roster, colors ...sdk.Color) []Hold {
	return r.faultsOf(ro, r.doc.Channel, colors...)
}

// awaitNoFaults blocks a step while one of the colours that it relies on has a fault. A release with
// a plan relies on both, because it must be able to abort.
func (r *operation) awaitNoFaults(ctx context.Context, colors ...sdk.Color) error {
	if !r.doc.IsActive() {
		return nil
	}
	if r.cfg.fence != 0 {
		colors = sdk.Colors[:]
	}
	var found []Hold
	r.observe(ctx, nil)
	r.roster.With(func(ro *roster.Roster) { found = r.faults(ro, colors...) })
	if len(found) == 0 {
		return nil
	}
	return r.await(ctx, "processes with the right version", r.cfg.timeout, func(ro *roster.Roster) []Hold { return r.faults(ro, colors...) })
}

// WaitFaultless waits until all processes of the colours that are in have the version that the
// release expects. The operations that shift traffic do this by themselves.
func (s *Store) WaitFaultless(ctx context.Context, channel string) error {
	r, err := s.loadOperation(ctx, channel)
	if err != nil {
		return err
	}
	return r.awaitNoFaults(ctx, sdk.Colors[:]...)
}

// withShare returns the colours that get new requests.
func withShare(share sdk.PerColor[int]) (colors []sdk.Color) {
	for _, c := range sdk.Colors {
		if share.Of(c) > 0 {
			colors = append(colors, c)
		}
	}
	return colors
}

// faultAdvice says how to repair each kind of fault.
var faultAdvice = map[HoldKind]string{
	Outdated: "stop the process, and correct the autoscaler or deployment tool that has started it",
}

// lintFaults returns a problem for each fault of an active channel.
func (s *Store) lintFaults(ro *roster.Roster, ch *sdk.Channel) (findings []Finding) {
	for _, h := range s.faultsOf(ro, ch, sdk.Colors[:]...) {
		findings = append(findings, Finding{Problem, "channel " + ch.Name, h.String(), faultAdvice[h.Kind]})
	}
	return findings
}
