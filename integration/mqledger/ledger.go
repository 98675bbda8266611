// Package mqledger records the messages of a subscription one by one: whether each was handled, by
// which group, and how often. [Run] sends messages and runs the members, with any [mq.Driver]. The
// caller can disturb the broker or the processes at the same time.
package mqledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxExampleKeys is the maximum number of keys that are stored for each kind of problem.
const maxExampleKeys = 5

// Ledger records all messages by key. The zero value is ready to use. Its methods may be called
// concurrently and in any order, because a message may be handled before its send returns.
type Ledger struct {
	mu                sync.Mutex
	records           map[string]*messageRecord
	unhandledMessages int   // number of messages that were sent but not handled yet
	handlerCalls      int64 // number of handler calls
}

type messageRecord struct {
	isSent, hasSendFailed bool
	ownerGroup            string
	handlerCallsByGroup   map[string]int // number of times that each group has handled it
}

func (l *Ledger) getOrCreateRecord(key string) *messageRecord {
	e := l.records[key]
	if e == nil {
		if l.records == nil {
			l.records = map[string]*messageRecord{}
		}
		e = &messageRecord{}
		l.records[key] = e
	}
	return e
}

// Sent records that the broker has accepted a message. owner is the group that owns it, or "" if
// this is unknown.
func (l *Ledger) Sent(key, owner string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.getOrCreateRecord(key)
	if !e.isSent && len(e.handlerCallsByGroup) == 0 {
		l.unhandledMessages++
	}
	e.isSent, e.ownerGroup = true, owner
}

// Doubtful records that a send has failed. The broker may have accepted the message in spite of
// this, so it counts neither as lost nor as unknown.
func (l *Ledger) Doubtful(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.getOrCreateRecord(key).hasSendFailed = true
}

// Handled records that a group has handled a message.
func (l *Ledger) Handled(key, group string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.getOrCreateRecord(key)
	if e.isSent && len(e.handlerCallsByGroup) == 0 {
		l.unhandledMessages--
	}
	if e.handlerCallsByGroup == nil {
		e.handlerCallsByGroup = make(map[string]int, 1)
	}
	e.handlerCallsByGroup[group]++
	l.handlerCalls++
}

// Await waits until all sent messages have been handled. It also returns nil if no message was
// handled for the duration of quiet; the missing messages then count as lost. It returns an error
// if ctx ends first.
func (l *Ledger) Await(ctx context.Context, quiet time.Duration) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	last, since := int64(-1), time.Now()
	for {
		open, handled := l.progress()
		switch {
		case open == 0:
			return nil
		case handled != last:
			last, since = handled, time.Now()
		case time.Since(since) > quiet:
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// progress returns the number of sent messages that were not handled yet, and the number of handler
// calls.
func (l *Ledger) progress() (open int, handled int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unhandledMessages, l.handlerCalls
}

// Counts contains the results for all messages.
type Counts struct {
	Sent       int // accepted by the broker
	Doubtful   int // the send failed, so the message may exist or not
	Handled    int // handled by any group, whether sent or doubtful
	Lost       int // sent but never handled
	TwoGroups  int // handled by more than one group
	WrongGroup int // handled only by a group that does not own it
	Unknown    int // handled but never sent
	Duplicates int // repeated calls for a message in the same group

	// ByGroup is the number of messages that each group has handled.
	ByGroup map[string]int
	// Examples contains some keys for each kind of problem.
	Examples []string
}

// Count returns the current results. Messages that are still in transit count as lost.
func (l *Ledger) Count() Counts {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := Counts{ByGroup: map[string]int{}}
	for _, key := range slices.Sorted(maps.Keys(l.records)) {
		c.addMessage(key, l.records[key])
	}
	return c
}

func (c *Counts) addMessage(key string, e *messageRecord) {
	switch {
	case e.isSent:
		c.Sent++
	case e.hasSendFailed:
		c.Doubtful++
	default:
		c.countProblem(&c.Unknown, "unknown", key)
	}
	for group, times := range e.handlerCallsByGroup {
		c.ByGroup[group]++
		c.Duplicates += times - 1
	}
	switch len(e.handlerCallsByGroup) {
	case 0:
		if e.isSent {
			c.countProblem(&c.Lost, "lost", key)
		}
		return
	case 1:
		if e.ownerGroup != "" && e.handlerCallsByGroup[e.ownerGroup] == 0 {
			c.countProblem(&c.WrongGroup, "wrong group", key)
		}
	default:
		c.countProblem(&c.TwoGroups, "two groups", key)
	}
	c.Handled++
}

// countProblem counts a problem and stores its key if there are not too many.
func (c *Counts) countProblem(n *int, what, key string) {
	if *n++; *n <= maxExampleKeys {
		c.Examples = append(c.Examples, what+" "+key)
	}
}

// Err returns an error unless each sent message was handled by its owner and by no other group.
// Duplicates are allowed, because brokers deliver at least once.
func (c Counts) Err() error {
	if c.Lost+c.TwoGroups+c.WrongGroup+c.Unknown == 0 {
		return nil
	}
	return fmt.Errorf("mqledger: messages were not delivered correctly: %s; examples: %s", c, strings.Join(c.Examples, ", "))
}

// String returns all counts as one line.
func (c Counts) String() string {
	return fmt.Sprintf("messages: %d sent, %d failed sends, %d handled, %d lost, %d handled by two groups, %d handled by the wrong group, %d handled but never sent, %d duplicates",
		c.Sent, c.Doubtful, c.Handled, c.Lost, c.TwoGroups, c.WrongGroup, c.Unknown, c.Duplicates)
}
