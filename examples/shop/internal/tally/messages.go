package tally

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Messages contains the results of the messages.
type Messages struct {
	Sent      int `json:"sent"`      // confirmed by the broker
	Plain     int `json:"plain"`     // part of Sent: from the producer without the SDK
	Handled   int `json:"handled"`   // counted once for each subscriber
	Lost      int `json:"lost"`      // not handled by a subscriber
	TwoOwners int `json:"twoOwners"` // handled by two groups of one subscriber
	OnDrained int `json:"onDrained"` // handled by a drained process
	Repeated  int `json:"repeated"`  // handled again by the same group, which RocketMQ allows
}

// Delivery is one message in one handler.
type Delivery struct {
	Key   string
	Group string
	At    time.Time // start of the handler
}

// ledger records which groups of each subscriber have handled which messages.
type ledger struct {
	subscribers []string
	sent        map[string]bool
	groups      map[string]map[string][]string // by subscriber and key
	sum         Messages
}

func newLedger(subscribers []string) ledger {
	l := ledger{subscribers: subscribers, sent: map[string]bool{}, groups: map[string]map[string][]string{}}
	for _, s := range subscribers {
		l.groups[s] = map[string][]string{}
	}
	return l
}

// Subscribers sets the services that must receive every message. Call it before all other methods
// for messages.
func (c *Collector) Subscribers(names ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.messages = newLedger(names)
}

// Sent records messages that the broker has confirmed.
func (c *Collector) Sent(keys []string, plain bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range keys {
		c.messages.sent[key] = true
	}
	c.messages.sum.Sent += len(keys)
	if plain {
		c.messages.sum.Plain += len(keys)
	}
}

// Handled records messages that a process of the service has handled.
func (c *Collector) Handled(service string, color sdk.Color, all []Delivery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.messages
	for _, d := range all {
		switch before := l.groups[service][d.Key]; {
		case len(before) == 0:
			l.sum.Handled++
		case slices.Contains(before, d.Group):
			l.sum.Repeated++
		case len(before) == 1:
			l.sum.TwoOwners++
		}
		if !slices.Contains(l.groups[service][d.Key], d.Group) {
			l.groups[service][d.Key] = append(l.groups[service][d.Key], d.Group)
		}
		if channel, ok := c.channels[service]; ok && c.drained.holds(side{channel, color}, d.At) {
			l.sum.OnDrained++
		}
	}
}

// Delivered reports whether every subscriber has handled every message.
func (c *Collector) Delivered() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.messages.lost() == 0
}

func (l *ledger) lost() (n int) {
	for _, s := range l.subscribers {
		for key := range maps.Keys(l.sent) {
			if len(l.groups[s][key]) == 0 {
				n++
			}
		}
	}
	return n
}

// result returns the totals at the end.
func (l *ledger) result() Messages {
	m := l.sum
	m.Lost = l.lost()
	return m
}
