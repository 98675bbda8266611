package mq

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

// NewMark returns a random mark for an epoch.
func NewMark() string {
	var b [epochMarkLength / 2]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// Open returns the history with one more epoch. From this epoch on, messages of the given
// subscriptions belong to the coloured groups, by their colour in the entry's channel. Open ignores
// From and To of the entries. It returns an error if a subscription is already open or if an entry
// is invalid.
//
// Before the caller publishes the history, the coloured groups must exist, with offsets that
// include all messages of the new epoch. Until the groups have members, their messages wait.
func (h *History) Open(mark string, entries ...Entry) (*History, error) {
	next, err := h.nextEpoch(mark)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if h.IsOpen(e.Subscription) {
			return nil, fmt.Errorf("%w: subscription %s is already migrated to coloured groups", ErrHistory, e.Subscription)
		}
		e.From, e.To = next.Epoch, 0
		next.Entries = append(next.Entries, e)
		next.Prepared = slices.DeleteFunc(next.Prepared, func(s Subscription) bool { return s == e.Subscription })
	}
	return next.validateChange(h, len(entries))
}

// Close returns the history with one more epoch. From this epoch on, messages of the given
// subscriptions belong to their base groups again. The coloured groups remain prepared until
// [History.Retire], which requires that they are empty. Close returns an error if a subscription is
// not open.
func (h *History) Close(mark string, subs ...Subscription) (*History, error) {
	next, err := h.nextEpoch(mark)
	if err != nil {
		return nil, err
	}
	for _, sub := range subs {
		e := next.currentEntry(sub)
		if e == nil {
			return nil, fmt.Errorf("%w: subscription %s is not migrated to coloured groups", ErrHistory, sub)
		}
		e.To = next.Epoch
		next.Prepared = append(next.Prepared, sub)
	}
	return next.validateChange(h, len(subs))
}

// Rekey returns the history with one more epoch. From this epoch on, the colour of a message in the
// given channel selects the coloured group. Use it for a service that has moved to another channel,
// with all subscriptions of the service at once. Rekey returns an error if a subscription is not
// open.
func (h *History) Rekey(mark, channel string, subs ...Subscription) (*History, error) {
	next, err := h.nextEpoch(mark)
	if err != nil {
		return nil, err
	}
	for _, sub := range subs {
		e := next.currentEntry(sub)
		if e == nil {
			return nil, fmt.Errorf("%w: subscription %s is not migrated to coloured groups", ErrHistory, sub)
		}
		e.To = next.Epoch
		next.Entries = append(next.Entries, Entry{Service: e.Service, Subscription: sub, Channel: channel, From: next.Epoch})
	}
	return next.validateChange(h, len(subs))
}

// currentEntry returns the subscription's entry that has no end, or nil.
func (h *History) currentEntry(sub Subscription) *Entry {
	i := slices.IndexFunc(h.Entries, func(e Entry) bool { return e.Subscription == sub && e.Lane == "" && e.To == 0 })
	if i < 0 {
		return nil
	}
	return &h.Entries[i]
}

// Prepare returns the history with the subscriptions prepared, at the same epoch. Processes then
// join the coloured groups of these subscriptions. The groups must exist; they do not own messages
// yet.
func (h *History) Prepare(subs ...Subscription) (*History, error) {
	next := h.nextRevision()
	for _, sub := range subs {
		if !slices.Contains(next.Prepared, sub) {
			next.Prepared = append(next.Prepared, sub)
		}
	}
	return next.validateChange(h, len(subs))
}

// Retire returns the history with the subscriptions no longer prepared, at the same epoch.
// Processes then leave the coloured groups of these subscriptions. The subscriptions must be closed
// and their coloured groups must be empty: messages that remain in them are not handled until the
// subscriptions are prepared again.
func (h *History) Retire(subs ...Subscription) (*History, error) {
	next := h.nextRevision()
	for _, sub := range subs {
		if !slices.Contains(next.Prepared, sub) {
			return nil, fmt.Errorf("%w: subscription %s is not prepared for migration", ErrHistory, sub)
		}
		next.Prepared = slices.DeleteFunc(next.Prepared, func(s Subscription) bool { return s == sub })
		for i := range next.Entries {
			e := &next.Entries[i]
			e.Retired = e.Retired || e.Subscription == sub && e.Lane == ""
		}
	}
	return next.validateChange(h, len(subs))
}

// nextRevision returns a copy with the next revision.
func (h *History) nextRevision() *History {
	next := *h
	next.Revision++
	next.Marks, next.Entries, next.Prepared = slices.Clone(h.Marks), slices.Clone(h.Entries), slices.Clone(h.Prepared)
	return &next
}

// nextEpoch returns a copy with the next revision and one more epoch.
func (h *History) nextEpoch(mark string) (*History, error) {
	if !isValidEpochMark(mark) {
		return nil, fmt.Errorf("%w: invalid epoch mark %q; create one with NewMark", ErrHistory, mark)
	}
	next := h.nextRevision()
	next.Epoch++
	next.Marks = append(next.Marks, mark)
	return next, nil
}

// validateChange validates h, which results from n changes to prev, and returns it.
func (h *History) validateChange(prev *History, n int) (*History, error) {
	if n == 0 {
		return nil, fmt.Errorf("%w: the change affects no subscription", ErrHistory)
	}
	if err := errors.Join(h.buildIndex(), h.follows(prev)); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrHistory, err)
	}
	return h, nil
}
