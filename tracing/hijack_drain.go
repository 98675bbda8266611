package tracing

import (
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file has what a drain does with the connections whose handler has returned.

// withoutHandler returns the open connections whose handler has returned.
func (k *hijackedConns) withoutHandler() []*hijackedConn {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.removeClosed()
	return slices.DeleteFunc(slices.Clone(k.conns), func(c *hijackedConn) bool { return !c.hasHandlerReturned.Load() })
}

// ownChannel returns the active channel of the process, or nil, and its colour.
func (t *Tracer) ownChannel() (*sdk.Channel, sdk.Color) {
	id := t.client.Identity()
	return t.client.Rules().ActiveChannel(id.Service), id.Color
}

// socketsPart follows the rules for the connections of a process with a colour.
type socketsPart struct{ tracer *Tracer }

// Behind implements [sdk.Part]. The client calls it after each change of a channel, and the connections block nothing.
func (p socketsPart) Behind(*sdk.Channel) []sdk.Blocker {
	p.tracer.scheduleClosing()
	return nil
}

// Section implements [sdk.SectionPart]. It names the connections that the drain of this process does not wait for.
func (p socketsPart) Section() any {
	var s background.Sockets
	if ch, color := p.tracer.ownChannel(); ch != nil && ch.Closing(color) {
		for _, c := range p.tracer.process.hijackedConns.withoutHandler() {
			if s.Count++; len(s.Paths) < maxSocketPaths && !slices.Contains(s.Paths, c.path) {
				s.Paths = append(s.Paths, c.path)
			}
		}
	}
	slices.Sort(s.Paths)
	return s
}

// scheduleClosing starts the timer when the colour of the process is withdrawn, and stops it when that ends.
func (t *Tracer) scheduleClosing() {
	ch, color := t.ownChannel()
	k := &t.process.hijackedConns
	k.mu.Lock()
	defer k.mu.Unlock()
	switch isWithdrawn := ch.IsWithdrawn(color); {
	case isWithdrawn && k.closeTimer == nil && !k.isStopped:
		k.closeTimer = time.AfterFunc(background.Grace, t.closeConnsWithoutHandler)
	case !isWithdrawn:
		k.stopTimer()
	}
}

func (k *hijackedConns) stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.isStopped = true
	k.stopTimer()
}

// stopTimer ends the closing. The caller holds k.mu.
func (k *hijackedConns) stopTimer() {
	if k.closeTimer != nil {
		k.closeTimer.Stop()
		k.closeTimer = nil
	}
}

// closeConnsWithoutHandler keeps withdrawn code from answering, unless its clients could only reconnect to it. It
// repeats itself until the timer is stopped.
func (t *Tracer) closeConnsWithoutHandler() {
	k := &t.process.hijackedConns
	if ch, color := t.ownChannel(); !ch.IsWithdrawn(color) { // its channel may be gone
		t.scheduleClosing()
		return
	}
	if conns := k.withoutHandler(); len(conns) > 0 && !k.otherColor.isDown(t.client) {
		t.client.Logger().Warn("bluegreen: the colour of this process is withdrawn; closing the WebSockets whose handler has returned", "connections", len(conns))
		var closing sync.WaitGroup
		for _, c := range conns {
			closing.Go(func() { _ = c.Close() }) // TLS waits up to 5 s for a peer that does not read
		}
		closing.Wait()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closeTimer != nil {
		k.closeTimer.Reset(hijackedCloseInterval)
	}
}
