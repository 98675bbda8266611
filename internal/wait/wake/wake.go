// Package wake lets goroutines tell a loop that it has work to do, without waiting for the loop.
package wake

// Signal wakes the one goroutine that receives from it. Notifications that arrive while the
// goroutine is busy are merged into one, and none is lost.
type Signal chan struct{}

// NewSignal returns a signal without a pending notification.
func NewSignal() Signal { return make(Signal, 1) }

// Notify wakes the receiver. It never blocks and may be called concurrently. On a nil Signal it
// does nothing.
func (s Signal) Notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}
