package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// KindDown is the kind of blocker for a colour that is in, and has lost all processes of a service. Processes that
// still run count as lost if Nacos does not list them and their calls fail.
const KindDown BlockerKind = "down"

// DownServiceBlockers returns the services that are down on the colour, but have a process of the other
// colour. If neither reports, the state of both is unknown. need returns the least number of
// processes of a colour.
func (r *Roster) DownServiceBlockers(ch *sdk.Channel, color sdk.Color, need func(service string, color sdk.Color) int) (blockers []Blocker) {
	if !ch.IsActive() || !IsColorServing(ch, color) {
		return nil
	}
	running, reaches := r.runningProcesses(ch), r.reaches()
	for _, service := range ch.Services {
		id := sdk.Identity{Service: service, Color: color}
		reach := reaches[ServiceColorKey(id)]
		doubts := Doubts{IsReached: reach == Reached}
		isDown := StateOf(service, color, running[service], doubts).Presence == Down
		isOtherUp := StateOf(service, color.Other(), running[service], Doubts{}).Presence == Running
		wasUp := true
		if ch.Versions != nil && ch.Versions.Of(color) != nil {
			_, wasUp = ch.Versions.Of(color)[service]
		}
		isNeeded := ch.HasOn(service, color) && !ch.IsWaived(service, color) && need(service, color) > 0
		if isLost := wasUp && isDown; isLost && isOtherUp && isNeeded {
			text := msgColorDown
			if reach == Avoided {
				text = msgLostAndFailing
			}
			blockers = append(blockers, NewBlocker(id, KindDown, text.New(message.Color(color.Other()))))
		}
	}
	return blockers
}
