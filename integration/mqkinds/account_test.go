package mqkinds

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
)

// kind is one way in which the messages of a topic reach a handler.
type kind struct {
	name, topic string
	wants       func(Message) bool // nil wants all messages of the topic
}

var kinds = []kind{
	{Sync, Sync, nil},
	{SecondGroup, Sync, nil},
	{Async, Async, nil},
	{OneWay, OneWay, nil},
	{Batch, Batch, Message.IsSelected},
	{SQL, SQL, Message.IsSelected},
	{Delay, Delay, nil},
	{Timer, Timer, nil},
	{Transaction, Transaction, func(m Message) bool { return !m.IsRolledBack() }},
	{Ordered, Ordered, nil},
	{Request, Request, nil},
	{Reply, Request, nil},
	{Retry, Retry, func(m Message) bool { return !m.AlwaysFails() }},
	{DeadLetter, Retry, Message.AlwaysFails},
	{Namespaced, Namespaced, nil},
	{Forward, Forward, nil},
	{Forwarded, Forwarded, nil},
	{Job, Job, nil},
	{Broadcast, Broadcast, nil},
}

// broadcastGrace is the time that a process has for a broadcast. It may miss those that are sent so shortly before its stop.
const broadcastGrace = 4 * time.Second

// instance describes one process of a fleet, from its start to its stop.
type instance struct {
	name, service, version string
	color                  string // each colour of a service has one host
	isReleased             bool   // it is built from the last release
	started, stopped       time.Time
}

type period struct{ from, until time.Time }

func (p period) contains(t time.Time) bool { return !t.Before(p.from) && t.Before(p.until) }

// history is all that has happened in a fleet.
type history struct {
	events    []Event
	instances map[string]instance // by name
	counted   period              // only the messages that are sent in it count
}

// delivery is a message that must reach a handler. A broadcast has one delivery for each running process, which the next
// process on that host may also handle.
type delivery struct {
	sent     Event
	receiver instance // only for a broadcast
}

func (d delivery) key() string { return deliveryKey(d.sent.Message, d.receiver.color) }

func deliveryKey(m Message, color string) string {
	if color != "" {
		return fmt.Sprintf("%s/%d to %s", m.Sender, m.Number, color)
	}
	return fmt.Sprintf("%s/%d", m.Sender, m.Number)
}

// account has the results of one kind in one fleet.
type account struct {
	mqledger.Counts
	excused     int           // deliveries that are lost for a reason
	longestWait time.Duration // for the first or the next call of the handler
	slowest     string        // the key of the delivery with that wait
	reordered   int           // ordered messages that were handled after a later one of their queue
}

// countAll returns the account of each kind.
func (h history) countAll(reasons []reason) map[string]account {
	accounts := map[string]account{}
	for _, k := range kinds {
		accounts[k.name] = h.count(k, reasons)
	}
	return accounts
}

func (h history) count(k kind, reasons []reason) (a account) {
	var ledger mqledger.Ledger
	var firstSuccesses []Event
	calls := h.handlerCalls(k)
	for _, d := range h.deliveries(k) {
		key := d.key()
		isExcused := func(f flaw) bool {
			return slices.ContainsFunc(reasons, func(r reason) bool { return r.kind == k.name && slices.Contains(r.allows, f) && r.covers(h, d) })
		}
		successes := slices.DeleteFunc(slices.Clone(calls[key]), func(e Event) bool { return e.Action != Handled })
		if len(successes) > 1 && isExcused(doubled) {
			successes = successes[:1]
		}
		for range successes {
			ledger.Handled(key, k.name)
		}
		switch {
		case k.wants != nil && !k.wants(d.sent.Message): // the ledger counts it as unknown if it was handled
		case len(successes) > 0:
			ledger.Sent(key, "")
			firstSuccesses = append(firstSuccesses, successes[0])
			if wait := longestWait(d.sent, calls[key]); wait > a.longestWait && !isExcused(delayed) {
				a.longestWait, a.slowest = wait, key
			}
		case isExcused(lost):
			a.excused++
		default:
			ledger.Sent(key, "")
		}
	}
	a.Counts = ledger.Count()
	if k.name == Ordered {
		a.reordered = countReordered(firstSuccesses)
	}
	return a
}

// deliveries returns one delivery for each message in the topic of a kind, also if the kind does not want it.
func (h history) deliveries(k kind) (all []delivery) {
	isListed := map[Message]bool{} // a handler that runs twice forwards its message twice
	for _, e := range h.events {
		if e.Action != Sent || e.Name != k.topic || !h.counted.contains(e.Time) || isListed[e.Message] {
			continue
		}
		isListed[e.Message] = true
		d := delivery{sent: e}
		if k.name != Broadcast {
			all = append(all, d)
			continue
		}
		for _, i := range h.instances {
			if i.service == "stock" && e.Time.After(i.started) && (i.stopped.IsZero() || e.Time.Add(broadcastGrace).Before(i.stopped)) {
				d.receiver = i
				all = append(all, d)
			}
		}
	}
	return all
}

// handlerCalls returns the calls of a kind's handler by the key of their delivery, in the order of time.
func (h history) handlerCalls(k kind) map[string][]Event {
	calls := map[string][]Event{}
	for _, e := range h.events {
		if e.Name != k.name || e.Action != Handled && e.Action != Failed {
			continue
		}
		key := deliveryKey(e.Message, "")
		if k.name == Broadcast {
			key = deliveryKey(e.Message, h.instances[e.Process].color)
		}
		calls[key] = append(calls[key], e)
	}
	for _, events := range calls {
		slices.SortFunc(events, compareTimes)
	}
	return calls
}

func compareTimes(a, b Event) int { return a.Time.Compare(b.Time) }

// longestWait returns the longest time without a call of the handler, from when a message is due until its first success.
// So the number of attempts, which depends on chance, has no effect.
func longestWait(sent Event, calls []Event) (longest time.Duration) {
	since := sent.Time.Add(sent.Delay)
	for _, call := range calls {
		longest, since = max(longest, call.Time.Sub(since)), call.Time
		if call.Action == Handled {
			break
		}
	}
	return longest
}

func countReordered(successes []Event) (n int) {
	highest := map[int]int64{} // offsets by queue
	for _, e := range slices.SortedFunc(slices.Values(successes), compareTimes) {
		if e.Offset < highest[e.Queue] {
			n++
		}
		highest[e.Queue] = max(highest[e.Queue], e.Offset)
	}
	return n
}
