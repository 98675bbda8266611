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

// joinWithRetry joins a list, with retries until it succeeds.
func joinWithRetry(ctx context.Context, t testing.TB, c job.Coordinator, list string, m job.Member) (leave func(context.Context) error) {
	t.Helper()
	eventually.True(t, m.ID+" joins "+list, func() bool {
		var err error
		leave, err = c.Join(ctx, list, m)
		return err == nil
	})
	return leave
}

// awaitMembers waits until the list contains exactly these members.
func awaitMembers(ctx context.Context, t testing.TB, c job.Coordinator, list string, want ...job.Member) {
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
	blueMember  = job.Member{ID: "a-7f3c", Color: sdk.Blue, Version: "1.2", Host: "node-1", Definition: "8 items, 0 */5 * * * * +01:00"}
	greenMember = job.Member{ID: "b-90d1", Color: sdk.Green, Version: "1.3", Host: "node-1", Definition: "16 items, every 1m0s"}
)

func (s suite) testMembers(t *testing.T) {
	ctx, list, other := testContext(t), s.namePrefix+"members", s.namePrefix+"others"
	first, second := s.Open(t), s.Open(t)
	awaitMembers(ctx, t, first, list)
	leave := joinWithRetry(ctx, t, second, list, greenMember)
	awaitMembers(ctx, t, first, list, greenMember)
	stay := joinWithRetry(ctx, t, first, list, blueMember)
	elsewhere := job.Member{ID: "c", Lane: "f-1", Version: "neutral"}
	joinWithRetry(ctx, t, first, other, elsewhere)
	for _, c := range []job.Coordinator{first, second} {
		awaitMembers(ctx, t, c, list, blueMember, greenMember)
		awaitMembers(ctx, t, c, other, elsewhere)
	}
	for range 2 {
		if err := leave(ctx); err != nil {
			t.Errorf("leave = %v", err)
		}
		awaitMembers(ctx, t, first, list, blueMember)
	}
	if err := stay(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	awaitMembers(ctx, t, second, list)
	awaitMembers(ctx, t, second, other, elsewhere)
	joinWithRetry(ctx, t, second, list, greenMember) // joins again
	awaitMembers(ctx, t, first, list, greenMember)
}

func (s suite) testMemberNotifications(t *testing.T) {
	ctx, list := testContext(t), s.namePrefix+"told"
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
			leave = joinWithRetry(ctx, t, process, list, greenMember)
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
			return becomesTrueInTime(func() bool {
				for i, n := range reported {
					if n.Load() == before[i] {
						return false
					}
				}
				return true
			})
		})
	}
	changes("both watchers are notified", &first, &second)
	stop()
	before := first.Load()
	changes("the second watcher is notified", &second)
	if first.Load() != before {
		t.Error("a stopped watcher was notified")
	}
}

func (s suite) testDisconnect(t *testing.T) {
	s.checkRecoveryFromOutage(t, "cut", func(during func()) { s.Cut(t, during) })
}

func (s suite) testServerRestart(t *testing.T) {
	s.checkRecoveryFromOutage(t, "restart", func(during func()) {
		s.Restart(t)
		during()
	})
}

// checkRecoveryFromOutage checks that documents, members and watchers work after an outage.
func (s suite) checkRecoveryFromOutage(t *testing.T, name string, outage func(during func())) {
	ctx, id := testContext(t), s.namePrefix+name
	processes := []job.Coordinator{s.Open(t), s.Open(t)}
	joinWithRetry(ctx, t, processes[0], id, blueMember)
	joinWithRetry(ctx, t, processes[1], id, greenMember)
	awaitMembers(ctx, t, processes[0], id, blueMember, greenMember)
	var reported receivedTexts
	stop, err := processes[1].Watch(id, reported.add)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	awaitContent(ctx, t, processes[1], id, "") // see watch
	before := publishUntilSeen(ctx, t, processes[0], id, "", "before", &reported)
	outage(func() {
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if err := processes[0].Publish(short, id, "during", before); errors.Is(err, sdk.ErrConflict) {
			t.Errorf("publish = %v, but no other process publishes", err)
		}
	})
	eventually.True(t, "the same content is published again", func() bool { return processes[0].Publish(ctx, id, "during", before) == nil })
	for _, c := range processes {
		awaitContent(ctx, t, c, id, "during")
		awaitMembers(ctx, t, c, id, blueMember, greenMember)
	}
	publishUntilSeen(ctx, t, processes[0], id, "during", "after", &reported)
}

// CheckSharedMemberList checks that two processes can be on the same list, and that one can leave it without the
// other. first must have the smaller ID.
func CheckSharedMemberList(t testing.TB, a, b job.Coordinator, first, second job.Member) {
	t.Helper()
	ctx, list := testContext(t), "coordtest.together."+first.ID
	stay := joinWithRetry(ctx, t, a, list, first)
	leave := joinWithRetry(ctx, t, b, list, second)
	for _, c := range []job.Coordinator{a, b} {
		awaitMembers(ctx, t, c, list, first, second)
	}
	if err := leave(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	awaitMembers(ctx, t, b, list, first)
	if err := stay(ctx); err != nil {
		t.Errorf("leave = %v", err)
	}
	awaitMembers(ctx, t, b, list)
}
