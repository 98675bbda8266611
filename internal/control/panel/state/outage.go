package state

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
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
		s.Channels[i] = c.afterOutage()
	}
}

// afterOutage returns a copy of the channel with [Channel.MayReconnect]. The copy does not miss the runner, which
// could not store its heartbeat in the outage.
func (c *Channel) afterOutage() *Channel {
	out := *c
	out.MayReconnect, out.HasNoRunner = true, false
	if c.Board == nil || !c.HasNoRunner {
		return &out
	}
	board := *c.Board
	if c.Problem.String() == board.Unattended.String() {
		out.Problem = message.Message{}
	}
	board.Unattended, board.HasNoRunner = message.Message{}, false
	if board.Timeline != nil {
		board.Timeline = board.Timeline.WithRunner(c.Release)
	}
	out.Board = &board
	return &out
}
