package mq

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

const day = 24 * time.Hour

var firstDay = time.Date(2027, 1, 1, 9, 0, 0, 0, time.UTC)

// reread returns a history as a process reads it.
func reread(t *testing.T, h *History) *History {
	t.Helper()
	doc, err := h.Document()
	if err == nil {
		h, err = ParseHistory(doc)
	}
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// migratedHistory returns a history in which all of subs follow channel a.
func migratedHistory(t *testing.T) *History {
	t.Helper()
	var entries []Entry
	for _, sub := range subs {
		entries = append(entries, Entry{Service: sub.Group, Subscription: sub, Channel: "a"})
	}
	h, err := (&History{APIVersion: sdk.APIVersion}).Open(NewMark(), entries...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// rekeyOnDay moves the group stock to channel b on even days, and to a on odd ones. It returns the history, and the
// stamp of a message that is blue in that channel.
func rekeyOnDay(t *testing.T, h *History, n int) (*History, Stamp) {
	t.Helper()
	channel, now := []string{"b", "a"}[n%2], firstDay.Add(time.Duration(n)*day)
	h, err := h.Rekey(fmt.Sprintf("%08x", n), channel, subs[:2]...)
	if err == nil {
		h, err = h.WithCheckpoint(now).Compact(now)
	}
	if err != nil {
		t.Fatalf("day %d: %v", n, err)
	}
	return h, h.Stamp(channel + ":b:1")
}

func TestDailyRekeyNeverFillsTheHistory(t *testing.T) {
	first := migratedHistory(t)
	h, firstStamp := first, first.Stamp("a:b:1")
	var stamps []Stamp
	for n := range 12 * 365 {
		var s Stamp
		h, s = rekeyOnDay(t, h, n)
		stamps = append(stamps, s)
		for age, s := range slices.Backward(stamps[max(0, n-30):]) {
			if got := Owner(h, subs[0], s); got != (Ownership{Color: sdk.Blue}) {
				t.Fatalf("day %d: message %d of the last 30 days belongs to %+v, want blue", n, age, got)
			}
		}
		if n%100 != 99 {
			continue
		}
		if doc, err := h.Document(); err != nil || len(doc) > 30_000 {
			t.Fatalf("day %d: the history has %d bytes (%v), want at most 30,000", n, len(doc), err)
		}
		if h = reread(t, h); h.follows(first) != nil {
			t.Fatalf("day %d: a process that knows only the first history rejects this one: %v", n, h.follows(first))
		}
	}
	if got := Owner(h, subs[2], firstStamp); h.DroppedMarks == 0 || got != (Ownership{Color: sdk.Blue}) {
		t.Errorf("with %d dropped marks, the first message of a group that never moved belongs to %+v, want blue", h.DroppedMarks, got)
	}
	if got := Owner(h, subs[0], firstStamp); got != (Ownership{}) {
		t.Errorf("a message of a forgotten entry belongs to %+v, want the base group", got)
	}
	if got := h.Claims(subs[2]); len(got) != 1 || len(got[0].Epochs) != len(h.Marks) || !slices.Contains(got[0].Epochs, h.Stamp("").Property()) {
		t.Errorf("got %d claims, want one with each epoch that has a mark", len(got))
	}
	if h.KnowsLanes() {
		t.Errorf("the history requires %q, and that counts as lanes", h.Requires)
	}
}

// Version 0.10.0 needs a mark for each epoch, and rejects an unknown feature.
func TestCompactedHistoryKeepsItsFormatForYears(t *testing.T) {
	h := migratedHistory(t)
	for n := range 5 * 365 {
		h, _ = rekeyOnDay(t, h, n)
	}
	if len(h.Requires) > 0 || int64(len(h.Marks)) != h.Epoch || h.Forgotten == 0 {
		t.Errorf("got the features %q, %d marks for %d epochs, and forgotten: %d; want only forgotten entries", h.Requires, len(h.Marks), h.Epoch, h.Forgotten)
	}
}

func TestEntriesStayIfTheirCheckpointsWereDropped(t *testing.T) {
	h := migratedHistory(t)
	for n := range 20 {
		h, _ = rekeyOnDay(t, h, n)
	}
	h.Checkpoints = nil
	for n, wantsForgotten := range []bool{false, true} {
		if h, _ = rekeyOnDay(t, h, 100+31*n); (h.Forgotten > 0) != wantsForgotten {
			t.Errorf("%d days after the first new checkpoint: got forgotten: %d, want entries to be forgotten: %t", 31*n, h.Forgotten, wantsForgotten)
		}
	}
}

func TestLastEntryOfASubscriptionIsNeverForgotten(t *testing.T) {
	first := migratedHistory(t)
	h, err := first.Close(NewMark(), subs[2])
	if err != nil {
		t.Fatal(err)
	}
	for n := range 40 {
		h, _ = rekeyOnDay(t, h, n)
	}
	if !h.IsReturning(subs[2]) {
		t.Error("the closed entry is gone, although its groups are not retired")
	}
	h.Entries = slices.DeleteFunc(h.Entries, func(e Entry) bool { return e.Subscription == subs[2] })
	if err := reread(t, h).follows(first); !errors.Is(err, ErrRewritten) || !strings.Contains(err.Error(), "mail@orders") {
		t.Errorf("got %v for a history without that entry, want a rejection", err)
	}
}
