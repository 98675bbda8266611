package state

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
)

// markOutage sets [Channel.MayReconnect] in a snapshot that is not published yet.
func (p *Poller) markOutage(s *Snapshot) {
	now := time.Now()
	if s.Problem != nil {
		p.outageEnd = now.Add(fleet.ReconnectTime)
		return // the channels are those of the last good round
	}
	if end := p.store.Documents().State.OutageEnd(); end.After(p.outageEnd) { // a request between two rounds has failed
		p.outageEnd = end
	}
	if !(fleet.View{Now: now, OutageEnd: p.outageEnd}).IsOutage() {
		return
	}
	s.Channels = slices.Clone(s.Channels)
	for i, c := range s.Channels {
		marked := *c // an earlier snapshot may have the same channel
		marked.MayReconnect = true
		s.Channels[i] = &marked
	}
}
