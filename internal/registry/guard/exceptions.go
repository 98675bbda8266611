package guard

import "github.com/bluegreen-go/bluegreen/sdk"

// applyRelease changes a step where the release of the channel treats an instance like a process with the SDK.
// ch is nil between releases.
func (g *Guard) applyRelease(ch *sdk.Channel, record string, s Step) Step {
	if ch == nil {
		return s
	}
	address := s.Instance.Address()
	if version := g.processes.version(address); version != "" && !ch.IsExpectedVersion(g.id.Service, g.id.Color, version) {
		s.Edit.setWeights(1, 0) // see registry.Wanted
	}
	// The fix of a service that is down starts on a drained colour. It must stay disabled until the colour opens.
	edit := g.edits[record+" "+address]
	wasEnabledByLastGuard := !g.hasReconciled && s.Instance.isMarkedEnabled() // a later instance may only inherit the mark
	hasServed := wasEnabledByLastGuard || g.deferredDisables[record+" "+address] || edit != nil && edit.sentEdit.Enabled
	if other := g.id.Color.Other(); ch.IsWaived(g.id.Service, other) {
		s.Held = s.Held && hasServed
	} else if !ch.HasOn(g.id.Service, other) { // the release adds or removes the service, so the other colour does not call it
		s.Held = false
	}
	return s
}
