package outcome

import (
	"testing"
	"time"
)

// A reader must never get clients that have left without the requests among which they were, and must keep both.
func TestWindowOfLeftIsThatOfTheEntries(t *testing.T) {
	var recorder Recorder
	var kept History
	now, releases := time.Unix(1_800_000_000, 0), []Release{{Channel: "shop", ID: "r1", Limit: Limit{Bytes: 60}}}
	for second := range uint32(300) {
		now = now.Add(time.Second)
		recorder.Sample(now, releases)
		c := recorder.Channel("shop")
		c.Count(Key{Kind: Entry, Color: 1}, second, false, Untimed)
		if second < 3 {
			c.CountLeft(1, second)
		}
		h, err := Parse(c.Text(now, 10*time.Second))
		if err != nil || !h.CountsDelivery {
			t.Fatalf("got %+v, %v; want a history that counts deliveries", h, err)
		}
		if second == 299 && (!h.IsCut || len(h.Streams) != 1) {
			t.Errorf("got %+v, want a cut history with only the entries", h)
		}
		h.Extend(kept)
		kept = h
	}
	for _, s := range kept.Streams {
		if got, want := s.endedCount(), map[Kind]int64{Entry: 300, Left: 3}[s.Kind]; got != want || len(kept.Streams) != 2 {
			t.Errorf("got %d of kind %d in %d streams, want %d in 2", got, s.Kind, len(kept.Streams), want)
		}
	}
}

func TestBrakeJudgesCanceledAttemptsAlikeForAllAdapters(t *testing.T) {
	for _, hasFailed := range []bool{false, true} {
		for _, isBlamed := range []bool{false, true} {
			var recorder Recorder
			now, releases := time.Unix(1_800_000_000, 0), []Release{{Channel: "shop", ID: "r1", MayBrake: 1}}
			for seed := range uint32(100) {
				now = now.Add(100 * time.Millisecond)
				recorder.Sample(now, releases)
				c := recorder.Channel("shop")
				c.Count(Key{Kind: Entry, Color: 2}, seed, false, Untimed)
				c.Count(Key{Attempt, 2, "stock"}, seed, false, Untimed)
				c.CountCanceledAttempt(&Request{Key: Key{Attempt, 1, "stock"}, Seed: seed, HasFailed: hasFailed}, isBlamed)
			}
			if got := recorder.Channel("shop").IsBraking(); got != isBlamed {
				t.Errorf("failed for earlier versions: %t, blamed: %t: got braking: %t", hasFailed, isBlamed, got)
			}
		}
	}
}
