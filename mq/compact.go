package mq

import (
	"slices"
	"time"
)

// Limits of [History.Compact].
const (
	// entryRetention is the minimum time for which an entry stays after a rekey has ended it. Brokers keep messages for
	// three days by default, and those of managed services for up to 30.
	entryRetention = 30 * 24 * time.Hour
	// checkpointInterval is the minimum time between two checkpoints.
	checkpointInterval = 24 * time.Hour
	// maxMarks is the number of marks above which the older half is dropped. A mark takes 10 bytes.
	maxMarks = 2000
)

// featureDroppedMarks is the feature that a reader must support to use a history with [History.DroppedMarks].
const featureDroppedMarks = "dropped-marks"

// Checkpoint says that an epoch had been published at a time.
type Checkpoint struct {
	Epoch int64     `yaml:"epoch"`
	Time  time.Time `yaml:"time"`
}

// WithCheckpoint returns the history with a checkpoint for its epoch, at the same revision. It adds at most one a day,
// and removes those that [History.Compact] no longer needs.
func (h *History) WithCheckpoint(now time.Time) *History {
	next := *h
	next.Checkpoints = slices.DeleteFunc(slices.Clone(h.Checkpoints), func(c Checkpoint) bool {
		return c.Epoch < h.expiredEpoch(now) || c.Time.After(now.Add(checkpointInterval)) // the latter is from a wrong clock
	})
	if n := len(next.Checkpoints); n == 0 || now.Sub(next.Checkpoints[n-1].Time) >= checkpointInterval {
		next.Checkpoints = append(next.Checkpoints, Checkpoint{h.Epoch, now.UTC().Truncate(time.Second)})
	}
	return &next
}

// expiredEpoch returns the newest epoch that is known to be older than entryRetention, or 0.
func (h *History) expiredEpoch(now time.Time) (epoch int64) {
	for _, c := range h.Checkpoints {
		if now.Sub(c.Time) >= entryRetention {
			epoch = max(epoch, min(c.Epoch, h.Epoch))
		}
	}
	return epoch
}

// Compact returns the history without the entries that a rekey has ended over 30 days ago, at the same epoch. The base
// group then owns the messages of these entries. If the history has thousands of epochs, Compact also drops the marks of
// the oldest ones, which changes no owner.
//
// All processes that follow the history must report [sdk.Messages.AcceptsCompaction]. Others reject the result, and
// their messages wait until they restart.
func (h *History) Compact(now time.Time) (*History, error) {
	next, expired := h.nextRevision(), h.expiredEpoch(now)
	next.Entries = slices.DeleteFunc(next.Entries, func(e Entry) bool {
		isRekeyed := e.Lane == "" && e.To != 0 && h.findRangeByStart(subscriptionLaneKey{Subscription: e.Subscription}, e.To) != nil
		if !isRekeyed || e.To > expired {
			return false
		}
		next.Forgotten = max(next.Forgotten, e.To)
		return true
	})
	if len(h.Marks) > maxMarks {
		next.Marks = next.Marks[len(h.Marks)-maxMarks/2:]
		next.DroppedMarks = h.Epoch - int64(len(next.Marks))
		next.require(featureDroppedMarks)
	}
	return next.validateChange(h, 1)
}

// markOf returns the mark of an epoch from 1 to h.Epoch, or "" if the mark was dropped.
func (h *History) markOf(epoch int64) string {
	if epoch <= h.DroppedMarks {
		return ""
	}
	return h.Marks[epoch-h.DroppedMarks-1]
}

// contradicts reports whether the history has another mark for an epoch from 1 to h.Epoch.
func (h *History) contradicts(epoch int64, mark string) bool {
	return epoch > h.DroppedMarks && h.markOf(epoch) != mark
}

// mayLack reports whether the history may have forgotten a range that an earlier history had. A subscription always
// keeps its last range of coloured groups.
func (h *History) mayLack(key subscriptionLaneKey, was epochRange) bool {
	hasSuccessor := slices.ContainsFunc(h.epochRanges[key], func(s epochRange) bool { return s.from > was.from })
	return was.from < h.Forgotten && (key.lane != "" || hasSuccessor)
}

// require adds a feature that readers must support. h must be a copy that no other goroutine knows.
func (h *History) require(feature string) {
	if !slices.Contains(h.Requires, feature) {
		h.Requires = append(slices.Clone(h.Requires), feature)
	}
}
