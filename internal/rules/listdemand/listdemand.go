// Package listdemand records whether a process decides requests by their attributes. Such a process needs the lists of
// all channels, also of those that it has not called so far.
package listdemand

import "sync/atomic"

// Demand belongs to one process. Its methods may be called concurrently. A nil Demand is never raised.
type Demand struct {
	// OnRaise is called at the first [Demand.Raise]. It must not block.
	OnRaise func()

	isRaised atomic.Bool
}

// Raise records that the process needs all lists from now on.
func (d *Demand) Raise() {
	if d != nil && !d.isRaised.Load() && !d.isRaised.Swap(true) {
		d.OnRaise()
	}
}

// IsRaised reports whether [Demand.Raise] has been called.
func (d *Demand) IsRaised() bool { return d != nil && d.isRaised.Load() }
