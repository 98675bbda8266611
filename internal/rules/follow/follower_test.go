package follow_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestBackoffAndPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var reads []string
		f := follow.New(follow.Config{
			RetryFirst: 2 * time.Second, RetryMax: 5 * time.Second, Interval: func() time.Duration { return 30 * time.Second },
			Read: func(_ context.Context, poll bool) error {
				at := time.Since(began)
				reads = append(reads, fmt.Sprint(at, poll))
				if at < 10*time.Second || at == 42*time.Second {
					return errors.New("unreachable")
				}
				return nil
			},
		})
		time.AfterFunc(time.Second, f.Wake)    // does not shorten the backoff
		time.AfterFunc(7*time.Second, f.Poll)  // does
		time.AfterFunc(20*time.Second, f.Wake) // does not delay the next poll
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		f.Run(ctx)
		want := []string{"0s true", "2s true", "6s true", "7s true", "12s true", "20s false", "42s true", "44s true"}
		if !slices.Equal(reads, want) {
			t.Errorf("got reads %q, want %q", reads, want)
		}
	})
}

func TestBurstKeepsTheNewestPushes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource()
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		var f *follow.Follower
		f = follow.New(follow.Config{
			Source: source, Logger: slog.New(slog.DiscardHandler),
			Apply: func(pushed map[string][]string) bool { got = append(got, pushed["doc"]...); return false },
			Read: func(_ context.Context, poll bool) error {
				for i := 1; poll && i <= 100; i++ {
					f.Watch("doc")
					source.Put("doc", fmt.Sprint(i))
				}
				return nil
			},
		})
		stop := follow.Go(f.Run)
		synctest.Wait()
		if err := stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if len(got) != 16 || got[0] != "85" || got[15] != "100" {
			t.Errorf("got pushes %v, want 85 to 100", got)
		}
	})
}

// The many starts often crash the race detector if Run begins with a timer that is due.
func TestConcurrentFollowersPollAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		runFirstRound := func() {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			follow.New(follow.Config{Read: func(_ context.Context, poll bool) error {
				if delay := time.Since(began); !poll || delay != 0 {
					t.Errorf("got the first read after %v with poll %t, want a poll at once", delay, poll)
				}
				cancel()
				return nil
			}}).Run(ctx)
		}
		var starters sync.WaitGroup
		for range 8 {
			starters.Go(func() {
				for i := 0; i < 5000 && !t.Failed(); i++ {
					runFirstRound()
				}
			})
		}
		starters.Wait()
	})
}
