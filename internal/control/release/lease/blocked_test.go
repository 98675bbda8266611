package lease

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOtherProcessesReadWhatTheRunnerWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := store.New(store.NewMemory())
		l := New(s, "checkout", "ann", slog.New(slog.DiscardHandler), time.Second)
		l.SetReadRevision("r1", 7)
		defer l.StartHeartbeats(t.Context())()
		read := func(after time.Duration, revision int64) timeline.Blocked {
			time.Sleep(after)
			synctest.Wait()
			d, err := Load(t.Context(), s, "checkout")
			if err != nil {
				t.Fatal(err)
			}
			return d.BlockedAt(revision, time.Now())
		}
		cold := fleet.NewBlocker(sdk.Identity{Service: "order", Color: sdk.Blue, Boot: "b"}, fleet.KindCold, fleet.MsgWarmingUp.New("1s", "9s"))
		l.RecordEvent(store.Waiting{Holds: slices.Repeat([]fleet.Blocker{cold}, maxBlockersOfKind+2)})
		if got := read(time.Second, 7); len(got.Lines()) > 0 {
			t.Errorf("got %q for a short wait, want nothing", got.Lines())
		}
		if got := read(HeartbeatInterval, 7); len(got.Processes) != maxBlockersOfKind || got.Processes[0] != cold || got.Omitted != 2 {
			t.Errorf("got %+v, want the first blockers with their codes", got)
		}
		if got := read(0, 8); len(got.Lines()) > 0 {
			t.Errorf("got %q for a later revision, want nothing", got.Lines())
		}
		l.RecordEvent(store.Restarted{Why: []fleet.Blocker{cold}})
		l.RecordEvent(store.Passed{})
		if got := read(2*HeartbeatInterval, 7); len(got.Processes) != 1 {
			t.Errorf("got %q, want the reason for which the drain check has begun again", got.Lines())
		}
		l.RecordEvent(store.Certified{})
		l.RecordGate("up", verdict.Answer{Verdict: verdict.NoAnswer, Text: message.Text("http://a:pw0@gate/pw0")}, true)
		if got := strings.Join(read(0, 7).Lines(), "; "); got != "gate up: no answer: http://gate/…" {
			t.Errorf("got %q, want only the gate, without secrets", got)
		}
		pods, delay := fleet.MsgWarmingUp.New("2s", "8s"), fleet.MsgWarmingUp.New("3s", "7s")
		l.RecordPlatformWait(pods)
		l.RecordEvent(store.Settling{What: delay, For: time.Hour})
		if got := read(2*HeartbeatInterval, 7).Platform; got != pods {
			t.Errorf("got %#v, want the wait for the platform with its code", got)
		}
		if d, err := Load(t.Context(), s, "checkout"); err != nil || d.Runners[0].Wait != delay {
			t.Errorf("got %+v, %v, want the delay with its code", d, err)
		}
		if l.ClearWaits(); len(read(0, 7).Lines()) > 0 {
			t.Error("got a wait after its task has ended")
		}
	})
}
