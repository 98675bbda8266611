package registry

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// FullWeight is the weight of an instance whose colour has the larger share.
const FullWeight = 100

// State is the wanted content of a record.
//
// Nacos hides disabled instances from all subscribers, but it does not hide instances with weight
// 0. The weight is written twice, because dubbo-go callers without the SDK use the metadata
// key "weight" if they subscribe by interface, and the weight of the instance if they subscribe by
// application. Both get the same value, but the instance gets at least 1. In a lane, an instance
// that does not belong to dubbo-go is registered with 0.
type State struct {
	Enabled    bool
	Weight     int // the instance's weight, 1..10000; 0: both weights stay as registered
	MetaWeight int // metadata "weight", 0..10000; 0 only with share 0 or an unexpected version
	Governed   bool
}

// disables reports whether the rules take the instance out of the registry.
func (s State) disables() bool { return s.Governed && !s.Enabled }

// setsWeights reports whether the rules set the weights.
func (s State) setsWeights() bool { return s.Governed && s.Weight > 0 }

// String returns a short text for logs and the command's output.
func (s State) String() string {
	switch {
	case !s.Governed:
		return "as registered"
	case s.Weight == 0:
		return fmt.Sprintf("enabled=%t weight as registered", s.Enabled)
	}
	return fmt.Sprintf("enabled=%t weight=%d/%d", s.Enabled, s.Weight, s.MetaWeight)
}

// Wanted returns the state that the rules require for the records of a process. The rules govern
// only processes with a colour or in a lane. The records of other processes stay as registered, except
// that they are disabled while [sdk.Rules.IsBarred] holds.
//
// A process in a lane is always enabled and has the lowest weight. Callers with the SDK find it by
// its lane. Other callers send it no calls if they follow the weights.
//
// A process with a colour is disabled until it has read the rules, and while its colour is out.
//
// While no channel of the service is active, the weights stay as registered, so that the process
// gets as many calls as instances without the SDK. In an active channel, the colour with the larger
// share has the full weight, and only the weight of the other colour is reduced. A change of the
// share therefore writes only half of the records. A release should change the share in few steps:
// after each change of a weight, dubbo-go callers without the SDK open a new connection to
// the instance. Up to 3.3.2, triple never closes the old one.
//
// A process with another version than the channel names has the lowest weight.
//
// full is the full weight: [FullWeight] or a multiple of it, up to 10000.
func Wanted(rules *sdk.Rules, id sdk.Identity, full int) State {
	switch {
	case id.Lane != "":
		return State{Governed: true, Enabled: true, Weight: 1}
	case id.Color == sdk.Neutral:
		return State{Governed: rules.IsBarred(id)}
	}
	s := State{Governed: true, Enabled: true}
	if rules.Origin() == sdk.NotLoaded || rules.StageOf(id.Service, id.Color) < sdk.Registered {
		s.Enabled = false
	}
	if ch := rules.ActiveChannel(id.Service); ch != nil {
		s.MetaWeight = colorWeight(ch.Share.Of(id.Color), ch.Share.Of(id.Color.Other()), full)
		if !ch.IsExpectedVersion(id.Service, id.Color, id.Version) {
			s.MetaWeight = 0
		}
		s.Weight = max(1, s.MetaWeight)
	}
	return s
}

// colorWeight returns the weight of a colour: full for the larger share, and otherwise a value in
// proportion to it. It is at least 1 for a share above 0.
func colorWeight(own, other, full int) int {
	switch {
	case own >= other:
		return full
	case own == 0:
		return 0
	}
	return max(1, (own*full+other/2)/other)
}
