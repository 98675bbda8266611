package lease

import "time"

// UnchangedFor returns for how long the store of this process has seen no new heartbeat in the list. It is 0 at the
// first read.
func (d *List) UnchangedFor() time.Duration { return d.unchangedFor }

// observe tells the store about a read of the list that began at a time. It returns what to add to the times of each
// runner, by its ID.
func (l *Lease) observe(d *List, readBegan time.Time) (offsets map[string]time.Duration) {
	writtenAt := make(map[string]time.Time, len(d.Runners))
	for _, h := range d.Runners {
		writtenAt[h.ID] = h.At
	}
	offsets, d.unchangedFor = l.store.SeenHeartbeats().Observe(l.channel, readBegan, writtenAt)
	return offsets
}

// convertToLocalTime converts the heartbeats to the clock of this process. The list must not be stored afterwards.
func (d *List) convertToLocalTime(offsets map[string]time.Duration) {
	for i := range d.Runners {
		h := &d.Runners[i]
		h.At = h.At.Add(offsets[h.ID])
		if !h.Until.IsZero() {
			h.Until = h.Until.Add(offsets[h.ID])
		}
	}
}
