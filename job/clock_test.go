package job

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func withClockOffset(d time.Duration) Option {
	return WithClock(func() time.Time { return time.Now().Add(d) })
}

// stopAndVerify checks that no trigger time runs twice and that tokens grow.
func TestJobContinuesAfterAClockThatWasAhead(t *testing.T) {
	tier.Slow(t)
	for name, clocks := range map[string][]time.Duration{
		"once":                  {0, 2 * time.Hour},
		"in the first process":  {2 * time.Hour},
		"twice":                 {0, 2 * time.Hour, 0, 2 * time.Hour},
		"by different lengths":  {0, 2 * time.Hour, 0, time.Hour, 0, 3 * time.Hour},
		"and then further away": {0, time.Hour, 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestService(t)
				for i, off := range clocks {
					p := w.start(string(rune('a'+i)), sdk.Blue, everyMinute, 2, withClockOffset(off))
					time.Sleep(3*time.Minute + 10*time.Second)
					w.stop(p)
				}
				w.start("right", sdk.Blue, everyMinute, 2)
				from := time.Now()
				w.expectRuns(everyMinute, 2, from, from.Add(30*time.Minute))
				time.Sleep(4*time.Hour + 5*time.Second)
				if n := len(w.startedRuns(time.Now().Add(-10 * time.Minute))); n != 20 {
					t.Errorf("got %d starts in ten minutes after the wrong times, want 20", n)
				}
				w.stopAndVerify()
			})
		})
	}
}

func TestRequestedRunAfterAClockThatWasAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, hourly := newTestService(t), Every(time.Hour)
		p := w.start("ahead", sdk.Blue, hourly, 1, withClockOffset(8*time.Hour))
		time.Sleep(90 * time.Minute)
		w.stop(p)
		w.start("right", sdk.Blue, hourly, 1)
		time.Sleep(time.Minute)
		asked := time.Now()
		if err := NewAdmin(w.sharedCoordinator, "order").Run(t.Context(), "settle", NoteOf("ann", "")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if n := len(w.startedRuns(asked)); n != 1 {
			t.Errorf("got %d runs, want 1", n)
		}
		w.stopAndVerify()
	})
}

func TestSlowClockRepeatsNoRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		p := w.start("right", sdk.Blue, everyMinute, 1)
		time.Sleep(2*time.Hour + 10*time.Second)
		w.stop(p)
		var log bytes.Buffer
		w.options = []sdk.Option{sdk.WithLogger(slog.New(slog.NewTextHandler(&log, nil)))}
		from := time.Now()
		w.start("behind", sdk.Blue, everyMinute, 1, withClockOffset(-time.Hour))
		time.Sleep(30 * time.Minute)
		w.stopAndVerify()
		if n, logged := len(w.startedRuns(from)), strings.Count(log.String(), "check the clocks"); n != 0 || logged != 1 {
			t.Errorf("got %d runs and %d log lines about clocks, want 0 and 1", n, logged)
		}
	})
}
