package worker

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// peers describes the processes that have a worker, as one of them has last read them. The zero value means that they
// are unknown.
type peers struct {
	sameColor  int // including this process
	otherColor int
	rank       int  // of this process within its colour, from 0
	isVacant   bool // the other colour has had no process for so long that it counts as dead
}

func (p peers) isKnown() bool { return p.sameColor > 0 }

// countPeers counts a sorted member list. A list without this process is incomplete, and gives the zero value.
func countPeers(members []job.Member, self sdk.Identity) peers {
	p := peers{rank: -1}
	for _, m := range members {
		if m.ID == self.Boot {
			p.rank = p.sameColor
		}
		if m.Color == self.Color {
			p.sameColor++
		} else {
			p.otherColor++
		}
	}
	if p.rank < 0 {
		return peers{}
	}
	return p
}

// activeChannel returns the channel whose release applies to the process, or nil.
func activeChannel(rules *sdk.Rules, self sdk.Identity) *sdk.Channel {
	if self.Color == sdk.Neutral || self.Lane != "" {
		return nil
	}
	return rules.ActiveChannel(self.Service)
}

// shouldRunLoop reports whether the process must run the loop of [Add].
//
// The library divides the work, so a ramp can only choose how many loops compete. All old loops stay while they have a
// share: an outdated member list then changes the part of the new code, but cannot stop the work.
func shouldRunLoop(rules *sdk.Rules, self sdk.Identity, group string, p peers) bool {
	ch, isFull := activeChannel(rules, self), rules.StageOf(self.Service, self.Color) == sdk.Full
	if ch == nil {
		return isFull && self.Lane == "" && !rules.IsBarred(self)
	}
	share := ch.Share.Of(self.Color)
	switch newCode, part := ch.RampOf(sdk.KindMQ, self.Service, group); {
	case newCode == self.Color.Other():
		return share > 0 || isFull && p.otherColor == 0
	case isFull || share == 0:
		return isFull
	case lacksWorker(ch, self.Color.Other(), self.Service, group):
		return p.rank < portion.Of(max(1, p.sameColor), float64(share)/float64(ch.Share.Blue+ch.Share.Green))
	case p.isVacant && rules.AllowsStandIn(self):
		return true
	default:
		return part >= 1 || p.rank < portion.Joining(p.otherColor, p.sameColor, part)
	}
}

// lacksWorker reports whether the code of a colour has no such worker.
func lacksWorker(ch *sdk.Channel, color sdk.Color, service, group string) bool {
	return slices.Contains(ch.LackOf(color).Groups, inventory.QualifyGroup(service, group))
}

// shouldRefresh reports whether the process must run the ticker of [Refresh].
func shouldRefresh(rules *sdk.Rules, self sdk.Identity) bool {
	ch := activeChannel(rules, self)
	return self.Lane != "" || rules.StageOf(self.Service, self.Color) >= sdk.Consuming || ch != nil && ch.Standby == self.Color
}

// awaitsFirstShare reports whether a colour is open and is about to get requests.
func awaitsFirstShare(ch *sdk.Channel, color sdk.Color) bool {
	if r := ch.Release; r.Stable == color.Other() && r.Trial == r.Stable { // the load test has taken its share
		return false
	}
	return ch.Closing(color) && ch.DrainedColor() != color && (ch.Standby == color || ch.StageOf(color) == sdk.Consuming)
}
