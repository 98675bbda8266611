package mqledger_test

import (
	"slices"
	"time"
)

// Events after which members may repeat messages.
const (
	killed    = "a kill"
	restarted = "a restart of the broker"
	joined    = "members that joined or left"
	unknown   = "nothing"
)

// aftermath is how long after such an event a message may be repeated. Members check the assignment
// of the queues every 20 s.
const aftermath = 40 * time.Second

type cause struct {
	what string
	at   time.Time
}

// note records an event with the current time.
func (w *testSubscriber) note(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.causes = append(w.causes, cause{what, time.Now()})
}

// repeated counts the messages that a group has handled more than once, by the event that explains
// it. The caller holds w.mu.
func (w *testSubscriber) repeated() map[string]int {
	why := map[string]int{}
	for _, all := range w.by {
		slices.SortFunc(all, func(a, b handling) int { return a.Began.Compare(b.Began) })
		for i, h := range all {
			if slices.ContainsFunc(all[:i], func(before handling) bool { return before.Group == h.Group }) {
				why[w.explain(h.Began)]++
			}
		}
	}
	return why
}

func (w *testSubscriber) explain(at time.Time) string {
	why := unknown
	for _, c := range w.causes {
		if c.at.Before(at) && at.Sub(c.at) < aftermath && (why == unknown || c.what != joined) {
			why = c.what
		}
	}
	return why
}
