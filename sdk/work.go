package sdk

import "slices"

// Kinds of [Work]. Each is also the name under which the part is added.
const (
	KindMQ  = "mq"
	KindJob = "job"
)

// Worker is a [Part] that starts work without a request: a message consumer or a job scheduler.
// Add it under its kind, [KindMQ] or [KindJob]. This declares that the process has work of this
// kind, and control then issues no certificate without a report about it.
type Worker interface {
	Part
	// Work returns one entry for each base group and for each job that the process may run in a
	// channel of its own service. No entries mean that there is nothing to run. It may be called
	// by several goroutines, must not block, and must not call the Client.
	//
	// The part must call [Client.Recheck] when Drained changes, when the last running item ends,
	// and when an item starts although Drained is set.
	Work(ch *Channel) []Work
}

// Work is the state of one consumer group or job in this process.
type Work struct {
	Kind string // set by the Client
	Name string // base group or job
	// Drained reports that the process follows rules that let it start no more of this work: it
	// has left the consumer groups, or its job gate is closed.
	Drained bool
	// Running is the number of messages in handlers, or of running job shards.
	Running int64
	// Pending is the number of items that were received but not started, and of items that are
	// finished but not confirmed: messages in memory, offsets that are not committed, claims that
	// are not released.
	Pending int64
	// Starts is the number of items started in the life of the process. Read it before Running,
	// and increase it after Running. Then a reader that sees no running items and no new starts
	// has missed nothing.
	Starts int64
	// Revision is the revision of the channel's rules that this state follows.
	Revision int64
	// State is a short description by the part, for display; "" if there is none.
	State string
}

// Quiet reports whether nothing runs or is pending, and nothing will start.
func (w Work) Quiet() bool { return w.Drained && w.Running == 0 && w.Pending == 0 }

// collectWork returns the work of all parts that are workers. A worker that has nothing to run still
// gets an entry, so that it differs from one that does not answer.
func (c *Client) collectWork(parts []namedPart, ch *Channel) (all []Work) {
	if ch == nil || !ch.IsActive() || !ch.Has(c.id.Service) {
		return nil
	}
	for _, p := range parts {
		w, ok := p.part.(Worker)
		if !ok {
			continue
		}
		c.callSafely("part "+p.name, func() {
			list := w.Work(ch)
			if len(list) == 0 {
				list = []Work{{Drained: true, Revision: ch.Revision}}
			}
			for _, one := range list {
				one.Kind = p.name
				all = append(all, one)
			}
		})
	}
	return all
}

// workChanged reports whether the process's own work has become quiet or has started again since the
// last report, while the process's colour is closing.
func workChanged(ch *Channel, own Color, was, is []Work) bool {
	if ch == nil || own == Neutral || !ch.Closing(own) {
		return false
	}
	before, starts := sumWork(was)
	now, more := sumWork(is)
	return before != now || before && starts != more
}

// sumWork reports whether all work is quiet, and returns the total number of starts.
func sumWork(works []Work) (quiet bool, starts int64) {
	for _, w := range works {
		starts += w.Starts
	}
	return !slices.ContainsFunc(works, func(w Work) bool { return !w.Quiet() }), starts
}
