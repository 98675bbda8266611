package differences

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// minRequestsPerVersion is the number of requests after which a scenario continues.
const minRequestsPerVersion = 15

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
	mu              sync.Mutex
	sent            []*message // by ID; nil until the broker has confirmed it
	verifiedCount   int        // number of messages that were verified before
	handled         map[delivery]bool
	servedByVersion map[string]int // requests by version
	jobRuns         map[string]int // by version/job
}

func newLedger() *ledger {
	return &ledger{handled: map[delivery]bool{}, servedByVersion: map[string]int{}, jobRuns: map[string]int{}}
}

func (l *ledger) withLock(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// subscribesToMessage reports whether the code subscribes to the message in the group. All selectors of the cases
// name their tags.
func (c Code) subscribesToMessage(group string, m *message) bool {
	selector, has := c.Groups[group][m.topic]
	return has && (selector == "*" || strings.Contains(selector, m.tag))
}

// checkNoneLost returns an error for the messages below an ID that are not handled yet, although both their
// sender and the given version subscribe to them. Later calls skip the messages that have passed.
func (l *ledger) checkNoneLost(c *Case, version string, below int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lost []string
	for id := l.verifiedCount; id < below; id++ {
		for group := range c.code(version).Groups {
			if m := l.sent[id]; m != nil && c.code(version).subscribesToMessage(group, m) && c.code(m.version).subscribesToMessage(group, m) && !l.handled[delivery{id, group}] {
				lost = append(lost, fmt.Sprintf("%d %+v in %s", id, *m, group))
			}
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("%d of %d messages are not handled, such as %q", len(lost), below, slices.Clip(lost[:min(len(lost), 5)]))
	}
	l.verifiedCount = below
	return nil
}
