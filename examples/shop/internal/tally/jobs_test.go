package tally

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const testItems = 2

// shift is a run of the job in fake time. Each test adds one fault.
type shift struct {
	*Collector
	token int64
}

// item runs one shard for the newest trigger time. This takes 10 ms.
func (s *shift) item(number int, color sdk.Color, tree *Node, err string) {
	s.token++
	now := time.Now()
	run := Run{Entry: joblog.Entry{At: now, Job: "settle", Item: number, Fire: now.Truncate(time.Second), Token: s.token}}
	s.Ran("order "+color.String(), color, []Run{run})
	time.Sleep(10 * time.Millisecond)
	run.At, run.End, run.Tree, run.Err = time.Now(), true, tree, err
	s.Ran("order "+color.String(), color, []Run{run})
}

// fire waits for the next trigger time and runs all shards.
func (s *shift) fire(color sdk.Color) {
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	for i := range testItems {
		s.item(i, color, node("order", color, node("payment", color)), "")
	}
}

func TestJobs(t *testing.T) {
	crossing := node("order", sdk.Blue, node("payment", sdk.Green))
	for _, c := range []struct {
		name  string
		spoil func(*shift)
		want  Jobs   // in addition to the runs of the correct case
		fails string // part of the failure, or "" for none
	}{
		{"good", func(*shift) {}, Jobs{}, ""},
		{"a fire that nobody began", func(*shift) { time.Sleep(time.Second) }, Jobs{Fires: 2, Missed: 2}, "2 items of the job were not begun"},
		{"an item left out", func(s *shift) {
			time.Sleep(time.Second)
			s.item(1, sdk.Blue, nil, "")
		}, Jobs{Fires: 2, Starts: 1, Missed: 1}, "1 items of the job were not begun"},
		{"an item begun twice", func(s *shift) { s.item(1, sdk.Blue, nil, "") }, Jobs{Starts: 1, Doubles: 1}, "1 items of the job were begun twice"},
		{"old tokens", func(s *shift) { s.token -= testItems }, Jobs{OldTokens: 2}, "2 items of the job had an old token"},
		{"a drained process, new or old", func(s *shift) {
			s.Certified("shop", sdk.Blue, time.Now())
			s.fire(sdk.Blue)
		}, Jobs{Fires: 2, Starts: 2, OnDrained: 2}, "2 items of the job were begun by a drained process"},
		{"the other colour", func(s *shift) {
			s.Certified("shop", sdk.Blue, time.Now())
			s.fire(sdk.Green)
		}, Jobs{Fires: 2, Starts: 2}, ""},
		{"let in again", func(s *shift) {
			s.Certified("shop", sdk.Blue, time.Now())
			s.Reopened("shop", sdk.Blue, time.Now())
			s.fire(sdk.Blue)
		}, Jobs{Fires: 2, Starts: 2}, ""},
		{"calls of both colours", func(s *shift) {
			time.Sleep(time.Second)
			s.item(0, sdk.Blue, crossing, "")
			s.item(1, sdk.Blue, nil, "")
		}, Jobs{Fires: 2, Starts: 2}, "1 requests crossed"},
		{"a failed call", func(s *shift) {
			time.Sleep(time.Second)
			s.item(0, sdk.Blue, nil, "refused")
			s.item(1, sdk.Blue, nil, "")
		}, Jobs{Fires: 2, Starts: 2}, "1 requests failed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &shift{Collector: NewCollector(testChannels, testPrice)}
				s.Watch("shop", true)
				s.item(0, sdk.Blue, nil, "the shop is starting")
				s.Schedule(Job{Name: "settle", Service: "order", Items: testItems, Every: time.Second})
				s.fire(sdk.Blue)
				c.spoil(s)
				s.fire(sdk.Green)
				if !s.Settled() {
					t.Error("not settled after a whole fire")
				}
				s.verify(t, c.want, c.fails)
			})
		})
	}
}

// verify compares the verdict. The correct case has two trigger times for two shards, and one
// earlier start.
func (s *shift) verify(t *testing.T, want Jobs, fails string) {
	t.Helper()
	want.Fires += 4
	want.Starts += 5
	v := s.Verdict(Expect{Jobs: true}, nil, 0, nil)
	if v.Jobs != want {
		t.Errorf("got %+v, want %+v", v.Jobs, want)
	}
	bad := slices.DeleteFunc(v.Failures, func(f string) bool {
		return !strings.Contains(f, "job") && !strings.Contains(f, "requests")
	})
	if all := strings.Join(bad, "\n"); (fails == "") != (all == "") || !strings.Contains(all, fails) {
		t.Errorf("failures %q, want %q", all, fails)
	}
}

// TestSettled checks that Settled waits until all shards have started, and that later trigger times
// are not checked.
func TestSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &shift{Collector: NewCollector(testChannels, testPrice)}
		s.Schedule(Job{Name: "settle", Service: "order", Items: testItems, Every: time.Second})
		if s.Settled() {
			t.Error("settled before the first fire")
		}
		s.fire(sdk.Blue)
		time.Sleep(time.Second)
		s.item(0, sdk.Blue, nil, "")
		if s.Settled() {
			t.Error("settled with half a fire")
		}
		if v := s.Verdict(Expect{}, nil, 0, nil); v.Jobs.Missed != 1 {
			t.Errorf("%d missed by a job that stands still, want 1", v.Jobs.Missed)
		}
		s.item(1, sdk.Green, nil, "")
		if got := s.Live().Items; got != sdk.Both(1) {
			t.Errorf("the newest fire ran on %+v, want one item each", got)
		}
		if !s.Settled() {
			t.Error("not settled after a whole fire")
		}
		time.Sleep(time.Second)
		s.item(0, sdk.Blue, nil, "")
		if v := s.Verdict(Expect{}, nil, 0, nil); v.Jobs.Missed != 0 || v.Jobs.Fires != 4 || v.Jobs.Starts != 5 {
			t.Errorf("after the end: %+v, want 4 due, 5 begun, none missed", v.Jobs)
		}
	})
}
