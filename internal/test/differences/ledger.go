package differences

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// enough is the number of requests after which a scenario continues.
const enough = 15

// message is a message that a request has sent.
type message struct {
	topic, tag string
	version    string // of the sender
}

// delivery is a message in one base group.
type delivery struct {
	id    int
	group string
}

// ledger records the work of a simulated fleet. Its methods may be called concurrently.
type ledger struct {
	mu       sync.Mutex
	sent     []*message // by ID; nil until the broker has confirmed it
	verified int        // number of messages that were verified before
	handled  map[delivery]bool
	served   map[string]int // requests by version
	runs     map[string]int // by version/job
}

func newLedger() *ledger {
	return &ledger{handled: map[delivery]bool{}, served: map[string]int{}, runs: map[string]int{}}
}

func (l *ledger) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// wants reports whether the code subscribes to the message in the group. All selectors of the cases
// name their tags.
func (c Code) wants(group string, m *message) bool {
	selector, has := c.Groups[group][m.topic]
	return has && (selector == "*" || strings.Contains(selector, m.tag))
}

// lost returns an error for the messages below an ID that are not handled yet, although both their
// sender and the given version subscribe to them. Later calls skip the messages that have passed.
func (l *ledger) lost(c *Case, version string, below int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lost []string
	for id := l.verified; id < below; id++ {
		for group := range c.code(version).Groups {
			if m := l.sent[id]; m != nil && c.code(version).wants(group, m) && c.code(m.version).wants(group, m) && !l.handled[delivery{id, group}] {
				lost = append(lost, fmt.Sprintf("%d %+v in %s", id, *m, group))
			}
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("%d of %d messages are not handled, such as %q", len(lost), below, slices.Clip(lost[:min(len(lost), 5)]))
	}
	l.verified = below
	return nil
}
