package outcome

import "time"

// SetClockOffset converts the times of a history to a clock that is ahead of the process's clock by offset. The
// offset is a multiple of [SlotLength], and replaces an earlier one. The intervals change in place.
func (h *History) SetClockOffset(offset time.Duration) {
	slots := Slot((offset - h.clockOffset) / SlotLength)
	if slots == 0 {
		return
	}
	h.CompleteUntil, h.clockOffset = h.CompleteUntil.Add(offset-h.clockOffset), offset
	for color, slot := range h.ReopenedSlot {
		if slot != 0 {
			h.ReopenedSlot[color] += slots
		}
	}
	for _, s := range h.Streams {
		for i := range s.Intervals {
			s.Intervals[i].From += slots
			s.Intervals[i].To += slots
		}
	}
}

// ClockOffset returns the argument of [History.SetClockOffset], or 0.
func (h *History) ClockOffset() time.Duration { return h.clockOffset }
