package mqkinds

import "slices"

// commonReasons apply to each row. docs/messages.md states each of them.
var commonReasons = []reason{
	// A failure on the new code never uses up the last retry. So the message becomes a dead letter later.
	{DeadLetter, []flaw{delayed}, hasExtraAttempts},
	// A process that starts in a drain handles its broadcasts when its colour is opened.
	{Broadcast, []flaw{delayed}, isBeforeFirstBroadcast},
	// An abort or a rollback withdraws the code, which then handles no broadcasts. They wait for the next process.
	{Broadcast, []flaw{delayed}, func(h history, d delivery) bool {
		return d.receiver.version != oldVersion && isAfterLastBroadcast(h, d)
	}},
}

// lastReleaseReasons are the known faults of processes of the last release. Version 0.10.0 has none.
var lastReleaseReasons []reason

func hasExtraAttempts(h history, d delivery) bool {
	attempts := 0
	for _, e := range h.events {
		if e.Action == Failed && e.Name == Retry && e.Message == d.sent.Message {
			attempts++
		}
	}
	return attempts > 1+MaxRetries
}

func isBeforeFirstBroadcast(h history, d delivery) bool {
	return !slices.ContainsFunc(h.events, func(e Event) bool { return isBroadcastCall(e, d.receiver) && e.Time.Before(d.sent.Time) })
}

func isAfterLastBroadcast(h history, d delivery) bool {
	due := d.sent.Time.Add(broadcastGrace)
	return !slices.ContainsFunc(h.events, func(e Event) bool { return isBroadcastCall(e, d.receiver) && e.Time.After(due) })
}

func isBroadcastCall(e Event, receiver instance) bool {
	return e.Action == Handled && e.Name == Broadcast && e.Process == receiver.name
}
