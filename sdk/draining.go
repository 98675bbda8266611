package sdk

import "slices"

// getsNoNewWork reports whether the rules give a colour no new work: it has no share, no consumer
// groups, no jobs and no guests.
func (c *Channel) getsNoNewWork(color Color) bool {
	hasGuests := c.Passes != nil && slices.ContainsFunc(c.Passes.Guests, func(g Guest) bool { return g.Color == color })
	return c.Closing(color) && c.Stage.Of(color) <= Registered && !hasGuests
}

// Draining returns a channel that is closed while the colour of this process is being drained or is
// drained. A handler of an endless stream should return then, because the drain waits for it. The
// caller's next stream goes to the other colour. The channel also closes when the process begins
// to stop its servers, with or without a colour.
//
// Call Draining for each stream: when the colour gets work again, it returns a new channel.
func (c *Client) Draining() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.drainStarted
}

// updateDraining closes or replaces the channel of [Client.Draining].
func (c *Client) updateDraining(r *Rules) {
	ch := r.ActiveChannel(c.id.Service)
	isDraining := ch != nil && c.id.Color != Neutral && ch.getsNoNewWork(c.id.Color)
	c.activity.isDraining.Store(isDraining)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setDraining(isDraining || c.isStoppingServers)
}

// announceStop closes the channel of [Client.Draining] for good.
func (c *Client) announceStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isStoppingServers = true
	c.setDraining(true)
}

// setDraining closes or replaces the channel. The caller holds c.mu.
func (c *Client) setDraining(isDraining bool) {
	select {
	case <-c.drainStarted:
		if !isDraining {
			c.drainStarted = make(chan struct{})
		}
	default:
		if isDraining {
			close(c.drainStarted)
		}
	}
}

// updateStrayRevisions sets the revisions from which decisions are stray. If the process has missed a
// revision, the colour may have had work in it, so only later decisions count as stray.
func (a *Activity) updateStrayRevisions(before, now *Rules) {
	for _, ch := range now.Channels() {
		was := before.Channel(ch.Name)
		if !ch.IsActive() && (was == nil || !was.IsActive()) {
			continue
		}
		isNext := was != nil && (ch.Revision == was.Revision || ch.Revision == was.Revision+1)
		for _, color := range Colors {
			switch since := &a.Counter(ch.Name).strayCounts[color].since; {
			case !ch.getsNoNewWork(color):
				since.Store(0)
			case !isNext || since.Load() == 0:
				since.Store(ch.Revision)
			}
		}
	}
}
