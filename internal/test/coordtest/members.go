package coordtest

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// join joins a list, with retries until it succeeds.
func join(ctx context.Context, t testing.TB, c job.Coordinator, list string, m job.Member) (leave func(context.Context) error) {
	t.Helper()
	eventually.True(t, m.ID+" joins "+list, func() bool {
		var err error
		leave, err = c.Join(ctx, list, m)
		return err == nil
	})
	return leave
}

// shows waits until the list contains exactly these members.
func shows(ctx context.Context, t testing.TB, c job.Coordinator, list string, want ...job.Member) {
	t.Helper()
	var got []job.Member
	var err error
	defer func() {
		if t.Failed() {
			t.Logf("%s = %+v, %v, want %+v", list, got, err, want)
		}
	}()
	eventually.True(t, "the members of "+list, func() bool {
		got, err = c.Members(ctx, list)
		return err == nil && slices.Equal(got, want)
	})
}

var (
	blue  = job.Member{ID: "a-7f3c", Color: sdk.Blue, Version: "1.2", Host: "node-1", Definition: "8 items, 0 */5 * * * * +01:00"}
	green = job.Member{ID: "b-90d1", Color: sdk.Green, Version: "1.3", Host: "node-1", Definition: "16 items, every 1m0s"}
)

func (s suite) members(t *testing.T) {
	ctx, list, other := within(t), s.run+"members", s.run+"others"
	first, second := s.Open(t), s.Open(t)
	shows(ctx, t, first, list)
	leave := join(ctx, t, second, list, green)
	shows(ctx, t, first, list, green)
	stay := join(ctx, t, first, list, blue)
	elsewhere := job.Member{ID: "c", Lane: "f-1", Version: "neutral"}
	join(ctx, t, first, other, elsewhere)
	for _, c := range []job.Coordinator{first, second} {
		shows(ctx, t, c, list, blue, green)
		shows(ctx, t, c, other, elsewhere)
	}
	for range 2 {
		if err := leave(ctx); err != nil {
			t.Errorf("leave = %v", err)
		}
		shows(ctx, t, first, list, blue)
	}
	if err := stay(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	shows(ctx, t, second, list)
	shows(ctx, t, second, other, elsewhere)
	join(ctx, t, second, list, green) // joins again
	shows(ctx, t, first, list, green)
}

func (s suite) told(t *testing.T) {
	ctx, list := within(t), s.run+"told"
	watcher, process := s.Open(t), s.Open(t)
	var first, second atomic.Int32
	stop, err := watcher.WatchMembers(list, func() { first.Add(1) })
	if err != nil {
		t.Fatal(err)
	}
	forget, err := watcher.WatchMembers(list, func() { second.Add(1) })
	if err != nil {
		t.Fatal(err)
	}
	defer forget()
	// The subscription may start after the first change, and notifications can get lost, but not
	// for many changes in a row. If a process joins and leaves immediately, Nacos may not notice it
	// at all.
	var leave func(context.Context) error
	change := func() {
		if leave == nil {
			leave = join(ctx, t, process, list, green)
			return
		}
		if err := leave(ctx); err != nil {
			t.Error(err)
		}
		leave = nil
	}
	changes := func(what string, reported ...*atomic.Int32) {
		t.Helper()
		before := make([]int32, len(reported))
		for i, n := range reported {
			before[i] = n.Load()
		}
		eventually.True(t, what, func() bool {
			change()
			return noticed(func() bool {
				for i, n := range reported {
					if n.Load() == before[i] {
						return false
					}
				}
				return true
			})
		})
	}
	changes("both are told", &first, &second)
	stop()
	before := first.Load()
	changes("the second is told", &second)
	if first.Load() != before {
		t.Error("who has stopped was told")
	}
}

func (s suite) cut(t *testing.T) {
	s.outlives(t, "cut", func(during func()) { s.Cut(t, during) })
}

func (s suite) restart(t *testing.T) {
	s.outlives(t, "restart", func(during func()) {
		s.Restart(t)
		during()
	})
}

// outlives checks that documents, members and watchers work after an outage.
func (s suite) outlives(t *testing.T, name string, outage func(during func())) {
	ctx, id := within(t), s.run+name
	processes := []job.Coordinator{s.Open(t), s.Open(t)}
	join(ctx, t, processes[0], id, blue)
	join(ctx, t, processes[1], id, green)
	shows(ctx, t, processes[0], id, blue, green)
	var reported heard
	stop, err := processes[1].Watch(id, reported.hear)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	holds(ctx, t, processes[1], id, "") // see watch
	before := publishUntilSeen(ctx, t, processes[0], id, "", "before", &reported)
	outage(func() {
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if err := processes[0].Publish(short, id, "during", before); errors.Is(err, sdk.ErrConflict) {
			t.Errorf("publish = %v, but no other process publishes", err)
		}
	})
	eventually.True(t, "the same is published again", func() bool { return processes[0].Publish(ctx, id, "during", before) == nil })
	for _, c := range processes {
		holds(ctx, t, c, id, "during")
		shows(ctx, t, c, id, blue, green)
	}
	publishUntilSeen(ctx, t, processes[0], id, "during", "after", &reported)
}

// Together checks that two processes can be on the same list, and that one can leave it without the
// other. first must have the smaller ID.
func Together(t testing.TB, a, b job.Coordinator, first, second job.Member) {
	t.Helper()
	ctx, list := within(t), "coordtest.together."+first.ID
	stay := join(ctx, t, a, list, first)
	leave := join(ctx, t, b, list, second)
	for _, c := range []job.Coordinator{a, b} {
		shows(ctx, t, c, list, first, second)
	}
	if err := leave(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	shows(ctx, t, b, list, first)
	if err := stay(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	shows(ctx, t, b, list)
}
