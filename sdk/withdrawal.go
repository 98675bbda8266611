package sdk

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// Drain records that a colour is being taken out, or is out. It stays in the rules until the colour is
// opened or gets work again. The zero value means that there is no drain.
type Drain struct {
	By    string    `yaml:"by,omitempty" json:"by,omitempty"`
	Since time.Time `yaml:"since,omitempty" json:"since,omitzero"`
	// Deadline is set if the colour is withdrawn by an abort, a rollback or an emergency stop. Its
	// processes then fetch no more messages, and their work is abandoned at this time. A drain
	// without a deadline waits for all work.
	Deadline time.Time `yaml:"deadline,omitempty" json:"deadline,omitzero"`
}

// IsWithdrawn reports whether the colour gets no new work and its [Drain] has a deadline. c may be nil.
func (c *Channel) IsWithdrawn(color Color) bool {
	return c != nil && color != Neutral && !c.Drains.Of(color).Deadline.IsZero() && c.getsNoNewWork(color)
}

// DrainedColor returns the colour that is being taken out or is out, or Neutral. A load balancer must not
// send requests to it. c may be nil.
func (c *Channel) DrainedColor() Color {
	for _, color := range Colors {
		if c != nil && c.Closing(color) && (c.Stage.Of(color) == Out || c.Drains.Of(color) != Drain{}) {
			return color
		}
	}
	return Neutral
}

// TimeToDeadline returns the time that a withdrawn colour had left when the document was published. It
// does not depend on the local clock, which may be wrong.
func (c *Channel) TimeToDeadline(color Color) time.Duration {
	d := c.Drains.Of(color)
	return max(0, min(d.Deadline.Sub(d.Since), d.Deadline.Sub(c.Publish.At)))
}

// ErrWithdrawn is the cause with which [Client.WorkContext] ends.
var ErrWithdrawn = errors.New("the colour of this process is withdrawn, and the deadline for its work has passed")

// WorkContext returns a context that ends at the deadline of an abort, a rollback or an emergency stop
// of the colour of this process. An ordinary drain and a shutdown do not end it. The contexts of message
// handlers and job runs end with it; use it for other background work.
//
// Call WorkContext for each piece of work: when the colour is opened again, it returns a new context.
func (c *Client) WorkContext() context.Context { return *c.workDeadline.ctx.Load() }

// workDeadline owns the context of [Client.WorkContext].
type workDeadline struct {
	ctx atomic.Pointer[context.Context]

	mu        sync.Mutex
	cancel    context.CancelCauseFunc
	timer     *time.Timer // nil: the colour is not withdrawn
	published time.Time   // the deadline in the rules
	endsAt    time.Time   // the same by the local clock
}

// renewContext replaces the context. The caller holds w.mu or has not shared w yet.
func (w *workDeadline) renewContext() {
	ctx, cancel := context.WithCancelCause(context.Background())
	w.cancel = cancel
	w.ctx.Store(&ctx)
}

// update starts, advances or stops the timer. A later revision never postpones the same deadline. ch is
// the active channel of the process, or nil.
func (w *workDeadline) update(ch *Channel, color Color) {
	w.mu.Lock()
	defer w.mu.Unlock()
	isWithdrawn := ch.IsWithdrawn(color)
	if w.timer != nil && (!isWithdrawn || !ch.Drains.Of(color).Deadline.Equal(w.published)) {
		if !w.timer.Stop() {
			w.renewContext()
		}
		w.timer = nil
	}
	if !isWithdrawn {
		return
	}
	left, cancel := ch.TimeToDeadline(color), w.cancel
	if at := time.Now().Add(left); w.timer == nil || at.Before(w.endsAt) && w.timer.Stop() {
		w.published, w.endsAt = ch.Drains.Of(color).Deadline, at
		w.timer = time.AfterFunc(left, func() { cancel(ErrWithdrawn) })
	}
}
