package actions

import (
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReleaseThatBeginsWhileChannelIsBusyRunsAfterNextPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := store.New(store.NewMemory())
		if _, err := s.Create(t.Context(), "checkout", []string{"order"}); err != nil {
			t.Fatal(err)
		}
		runner := release.NewRunner(s)
		rec, err := runner.Begin(t.Context(), generatePlan(presetQuick, "checkout", "r1", sdk.Blue, nil))
		if err != nil {
			t.Fatal(err)
		}
		wantRunner := func(want bool) {
			t.Helper()
			synctest.Wait()
			if got, err := runner.HasRunner(t.Context(), rec); got != want || err != nil {
				t.Fatalf("has a runner: got %t, %v, want %t", got, err, want)
			}
		}
		releases := &ReleaseRunner{IsEnabled: true, Store: s, Logger: slog.New(slog.DiscardHandler), Context: t.Context(), Goroutines: &sync.WaitGroup{}}
		t.Cleanup(releases.Goroutines.Wait)
		releases.busyChannels.Store("checkout", true)
		releases.start(rec)
		wantRunner(false)
		releases.busyChannels.Delete("checkout")
		releases.ResumeAbandoned(&state.Snapshot{Channels: []*state.Channel{{Release: rec}}})
		wantRunner(true)
	})
}
