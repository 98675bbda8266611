package store

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The move of consumer groups and jobs takes 3 s here. This time counts towards the 4 s between the
// drain checks only if the colour had no work during it.
func TestMovingGroupsCountsTowardsDrainCheckInterval(t *testing.T) {
	idle := func(*sdk.Counter) {}
	begin := func(c *sdk.Counter) { c.Begin(sdk.Blue) }
	end := func(c *sdk.Counter) { c.End(sdk.Blue) }
	for name, tt := range map[string]struct {
		before, during func(*sdk.Counter)
		want           string
	}{
		"no work":     {idle, idle, ": 1s"},
		"work ends":   {begin, end, ": 4s"},
		"work starts": {idle, func(c *sdk.Counter) { begin(c); end(c) }, ": 4s"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				counter := w.requestCounter(w.startRelease())
				tt.before(counter)
				s := w.newController(WithObserver(func(e Event) {
					w.recordEvent(e)
					if p, ok := e.(Published); ok && strings.Contains(p.String(), "consumer groups and jobs moved") {
						time.Sleep(time.Second)
						tt.during(counter)
						time.Sleep(2 * time.Second)
					}
				}))
				if _, err := s.Close(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Fatal(err)
				}
				if !w.hasEvent("between the two drain checks", tt.want) {
					t.Errorf("want a wait of%s, got\n%s", tt.want, w.eventLog())
				}
			})
		})
	}
}

// A process stops reporting that it is idle or busy after two changes. The close must not wait long
// for the outdated report.
func TestCloseRefreshesOutdatedReports(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		counter := w.requestCounter(w.startRelease())
		counter.Begin(sdk.Blue)
		other := w.requestCounter(w.start("search", sdk.Neutral, "1"))
		other.Begin(sdk.Blue)
		w.runAfter(300*time.Millisecond, func() { counter.End(sdk.Blue) })
		w.runAfter(500*time.Millisecond, func() { counter.Begin(sdk.Blue) })
		w.runAfter(800*time.Millisecond, func() { counter.End(sdk.Blue); other.End(sdk.Blue) })
		began := time.Now()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 8*time.Second || !w.hasEvent("fresh counters") {
			t.Errorf("the close took %s, want a probe and at most 8s:\n%s", took, w.eventLog())
		}
	})
}

func TestCloseErrorHasTotalWaitTime(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.requestCounter(w.startRelease()).Begin(sdk.Blue)
		_, err := w.newController(WithTimeout(time.Minute)).Close(w.ctx, "checkout", sdk.Blue)
		if got := mustFail[*WaitError](t, err, "busy").After; got < time.Minute {
			t.Errorf("the error reports a wait of %s, want the limit of 1m", got)
		}
	})
}
