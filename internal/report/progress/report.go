// Package progress measures whether the queues of a process move. A handler that hangs, a blocked queue and a consumer
// that falls behind leave no failures, so package outcome does not show them. The calls of handlers show work that has
// begun (queue.go). The offsets on the broker show the messages that were offered and have not begun (backlog.go).
//
// A process only states what it sees. Package internal/control/verdict/baseline decides whether that is worse than before
// the release. A report names only a few topics, so it stays small.
package progress

import (
	"cmp"
	"slices"
	"time"
)

// Section is the name of the [Report] in the report of a process.
const Section = "progress"

// The limits of a report.
const (
	maxTopics = 6
	// minDelay is the shortest wait or pause that is worth a report.
	minDelay = 2 * time.Second
)

// minStall is how long a queue must have work and finish none to count as stalled.
const minStall = 5 * time.Second

// Seconds is a duration in a report.
type Seconds int32

func toSeconds(d time.Duration) Seconds { return Seconds(d / time.Second) }

// Duration converts the value.
func (s Seconds) Duration() time.Duration { return time.Duration(s) * time.Second }

// Report lists the topics with the worst delays, and then the busiest ones.
type Report struct {
	Topics []Topic `json:"topics,omitempty"`
}

// ChangeKey is constant, because the figures travel with the budgeted reports of results.
func (Report) ChangeKey() string { return "" }

// Topic describes the queues of one topic in a base group and its coloured groups, or the loop of a worker.
type Topic struct {
	Name string `json:"name"` // the base group and the topic
	// Stalled counts the queues that have finished nothing for [minStall]. Blocked counts those of them whose first
	// message fails again and again. StalledFor is the longest of these times, and NewestStall the shortest.
	Stalled     int     `json:"stalled,omitempty"`
	Blocked     int     `json:"blocked,omitempty"`
	StalledFor  Seconds `json:"for,omitempty"`
	NewestStall Seconds `json:"newest,omitempty"`
	// Pause is the longest recent time without progress after which a queue has continued.
	Pause Seconds `json:"pause,omitempty"`
	// Wait is the age of the oldest message that was finished in the last seconds.
	Wait Seconds `json:"wait,omitempty"`
	// Offered is the number of messages a second that the brokers store in the whole topic, for all groups and
	// filters; 0: unknown.
	Offered float64 `json:"offered,omitempty"`
	// BehindFor is how long the backlog has been growing. Growth says by how much, as the time in which so many messages
	// arrive. Shortfall is the recent growth in messages a second.
	BehindFor Seconds `json:"behind,omitempty"`
	Growth    Seconds `json:"growth,omitempty"`
	Shortfall float64 `json:"short,omitempty"`
	// GroupShortfall and UnreadFor are Shortfall and StalledFor of [Shared] queues. Several processes may report the
	// same queues.
	GroupShortfall float64 `json:"groupShort,omitempty"`
	UnreadFor      Seconds `json:"unread,omitempty"`
}

// Plus returns the figures of the queues of both values. It has the name of o.
func (t Topic) Plus(o Topic) Topic {
	return Topic{
		Name:           o.Name,
		Stalled:        t.Stalled + o.Stalled,
		Blocked:        t.Blocked + o.Blocked,
		StalledFor:     max(t.StalledFor, o.StalledFor),
		NewestStall:    cmp.Or(min(t.NewestStall, o.NewestStall), t.NewestStall, o.NewestStall),
		Pause:          max(t.Pause, o.Pause),
		Wait:           max(t.Wait, o.Wait),
		BehindFor:      max(t.BehindFor, o.BehindFor),
		Growth:         max(t.Growth, o.Growth),
		Shortfall:      t.Shortfall + o.Shortfall,
		Offered:        max(t.Offered, o.Offered),
		GroupShortfall: max(t.GroupShortfall, o.GroupShortfall),
		UnreadFor:      max(t.UnreadFor, o.UnreadFor),
	}
}

func (t Topic) hasDelay() bool {
	return max(t.StalledFor, t.UnreadFor, t.Pause, t.Wait).Duration() >= minDelay
}

func newReport(topics []Topic) Report {
	slices.SortFunc(topics, func(a, b Topic) int {
		return cmp.Or(cmp.Compare(b.StalledFor, a.StalledFor), cmp.Compare(b.BehindFor, a.BehindFor), cmp.Compare(b.UnreadFor, a.UnreadFor),
			cmp.Compare(b.Wait, a.Wait), cmp.Compare(b.Pause, a.Pause), cmp.Compare(b.Offered, a.Offered), cmp.Compare(a.Name, b.Name))
	})
	return Report{topics[:min(len(topics), maxTopics)]}
}
