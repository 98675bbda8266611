package lanecount

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestCounterLimitsReportsAndSendsTheLastCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reports atomic.Int64
		var last atomic.Value
		c := &Counter{}
		c.OnChange = func() {
			reports.Add(1)
			last.Store(c.Section().(report).Counts)
		}
		c.Count(true)
		synctest.Wait()
		if got := last.Load(); got != (Counts{1, 1}) {
			t.Errorf("after the first request: got %v, want a report at once", got)
		}
		for range 250 {
			time.Sleep(reportInterval / 100)
			c.Count(false)
		}
		time.Sleep(time.Hour)
		if got := last.Load(); got != (Counts{251, 1}) || reports.Load() != 4 {
			t.Errorf("got %v in report %d, want 251 requests and 1 failure in report 4", got, reports.Load())
		}
	})
}
