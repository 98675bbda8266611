package outcome

import (
	"reflect"
	"testing"
	"time"
)

// A reader with another clock must join old intervals as the process does.
func TestExtendWithAClockOffset(t *testing.T) {
	history := func(from, to Slot, offset time.Duration) History {
		h := History{CompleteUntil: to.Time(), IsCut: true, Streams: []Stream{{Kind: Call, Color: 1}}}
		for s := from; s < to; s++ {
			h.Streams[0].Intervals = append(h.Streams[0].Intervals, Interval{s, s + 1, Counts{Ended: int64(s)}})
		}
		h.SetClockOffset(offset)
		return h
	}
	const offset = 3 * SlotLength
	want, got := history(1060, 1070, 0), history(1060, 1070, offset)
	want.Extend(history(1000, 1065, 0))
	want.SetClockOffset(offset)
	if got.Extend(history(1000, 1065, -SlotLength)); !reflect.DeepEqual(got, want) || got.Streams[0].Intervals[0].From != 1003 {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
