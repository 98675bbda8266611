package tally

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// MessageResults contains the results of the messages.
type MessageResults struct {
	Sent                  int `json:"sent"`      // confirmed by the broker
	SentWithoutSDK        int `json:"plain"`     // part of Sent: from the producer without the SDK
	Handled               int `json:"handled"`   // counted once for each subscriber
	Lost                  int `json:"lost"`      // not handled by a subscriber
	HandledByTwoGroups    int `json:"twoOwners"` // handled by two groups of one subscriber
	HandledOnDrainedColor int `json:"onDrained"` // handled by a drained process
	Redelivered           int `json:"repeated"`  // handled again by the same group, which RocketMQ allows
}

// Delivery is one message in one handler.
type Delivery struct {
	Key       string
	Group     string
	HandledAt time.Time // start of the handler
}

// messageLog records which groups of each subscriber have handled which messages.
type messageLog struct {
	subscribers    []string
	sentKeys       map[string]bool
	handlingGroups map[string]map[string][]string // by subscriber and key
	totals         MessageResults
}

func newMessageLog(subscribers []string) messageLog {
	l := messageLog{subscribers: subscribers, sentKeys: map[string]bool{}, handlingGroups: map[string]map[string][]string{}}
	for _, s := range subscribers {
		l.handlingGroups[s] = map[string][]string{}
	}
	return l
}

// SetSubscribers sets the services that must receive every message. Call it before all other methods
// for messages.
func (c *Collector) SetSubscribers(names ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.messages = newMessageLog(names)
}

// RecordSentMessages records messages that the broker has confirmed.
func (c *Collector) RecordSentMessages(keys []string, plain bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range keys {
		c.messages.sentKeys[key] = true
	}
	c.messages.totals.Sent += len(keys)
	if plain {
		c.messages.totals.SentWithoutSDK += len(keys)
	}
}

// RecordHandledMessages records messages that a process of the service has handled.
func (c *Collector) RecordHandledMessages(service string, color sdk.Color, all []Delivery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.messages
	for _, d := range all {
		switch before := l.handlingGroups[service][d.Key]; {
		case len(before) == 0:
			l.totals.Handled++
		case slices.Contains(before, d.Group):
			l.totals.Redelivered++
		case len(before) == 1:
			l.totals.HandledByTwoGroups++
		}
		if !slices.Contains(l.handlingGroups[service][d.Key], d.Group) {
			l.handlingGroups[service][d.Key] = append(l.handlingGroups[service][d.Key], d.Group)
		}
		if channel, ok := c.channels[service]; ok && c.drainedPeriods.wasDrained(channelColor{channel, color}, d.HandledAt) {
			l.totals.HandledOnDrainedColor++
		}
	}
}

// AreAllMessagesHandled reports whether every subscriber has handled every message.
func (c *Collector) AreAllMessagesHandled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.messages.countLost() == 0
}

func (l *messageLog) countLost() (n int) {
	for _, s := range l.subscribers {
		for key := range maps.Keys(l.sentKeys) {
			if len(l.handlingGroups[s][key]) == 0 {
				n++
			}
		}
	}
	return n
}

// result returns the totals at the end.
func (l *messageLog) result() MessageResults {
	m := l.totals
	m.Lost = l.countLost()
	return m
}
