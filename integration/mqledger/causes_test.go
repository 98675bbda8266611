package mqledger_test

import (
	"slices"
	"testing"
	"time"
)

// Events after which members may repeat messages.
const (
	causeProcessKilled    = "a kill"
	causeBrokerRestart    = "a restart of the broker"
	causeMembershipChange = "members that joined or left"
	causeUnknown          = "nothing"
)

// redeliveryWindow is how long after the end of such an event a message may be repeated. Members
// check the assignment of the queues every 25 s, and the old binary every 20 s.
const redeliveryWindow = 40 * time.Second

// redeliveryCause is an event. Its duration depends on the machine: a broker serves messages before its
// restart is complete, and members join it after a backoff.
type redeliveryCause struct {
	description        string
	startTime, endTime time.Time
}

// recordRedeliveryCause records an event without a duration.
func (w *testSubscriber) recordRedeliveryCause(what string) { w.runAsRedeliveryCause(what, func() {}) }

// runAsRedeliveryCause records an event that lasts until do returns.
func (w *testSubscriber) runAsRedeliveryCause(what string, do func()) {
	w.t.Helper()
	from := time.Now()
	do()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.redeliveryCauses = append(w.redeliveryCauses, redeliveryCause{what, from, time.Now()})
}

// redeliveredKeysByCause returns the keys of the messages that a group has handled more than once,
// by the event that explains it. The caller holds w.mu.
func (w *testSubscriber) redeliveredKeysByCause() map[string][]string {
	keys := map[string][]string{}
	for key, all := range w.deliveriesByKey {
		slices.SortFunc(all, func(a, b handledMessage) int { return a.Began.Compare(b.Began) })
		for i, h := range all {
			if slices.ContainsFunc(all[:i], func(before handledMessage) bool { return before.Group == h.Group }) {
				why := findRedeliveryCause(w.redeliveryCauses, h.Began)
				keys[why] = append(keys[why], key)
			}
		}
	}
	return keys
}

// findRedeliveryCause returns the event that explains a repetition at the given time.
func findRedeliveryCause(causes []redeliveryCause, at time.Time) string {
	why := causeUnknown
	for _, c := range causes {
		if c.startTime.Before(at) && at.Sub(c.endTime) < redeliveryWindow && (why == causeUnknown || c.description != causeMembershipChange) {
			why = c.description
		}
	}
	return why
}

func TestFindRedeliveryCause(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	causes := []redeliveryCause{{causeMembershipChange, second(5), second(5)}, {causeBrokerRestart, second(10), second(70)}}
	for _, c := range []struct {
		name string
		at   int64
		want string
	}{
		{"before all events", 4, causeUnknown},
		{"after a join", 6, causeMembershipChange},
		{"late in a slow restart", 65, causeBrokerRestart},
		{"after the restart", 109, causeBrokerRestart},
		{"long after the restart", 110, causeUnknown},
	} {
		if got := findRedeliveryCause(causes, second(c.at)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
