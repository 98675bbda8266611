package skew

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const s = time.Second

// watch reads once a second for a time, and returns the last offset. Each process reports every 10 s, and its
// reports look as old as its age says.
func watch(r *Reports, d time.Duration, ages ...time.Duration) (offset time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); <-time.After(s) {
		var reports []sdk.Report
		for i, age := range ages {
			phase := time.Duration(i) * s
			at := time.Now().Add(-phase).Truncate(10 * s).Add(phase)
			reports = append(reports, sdk.Report{Identity: sdk.Identity{Boot: strconv.Itoa(i)}, Seq: at.Unix(), At: at.Add(-age)})
		}
		offset = r.Convert(time.Now(), reports)[0].ClockOffset
	}
	return offset
}

func TestOffsetFollowsMostProcesses(t *testing.T) {
	for name, tt := range map[string]struct {
		ages []time.Duration
		want time.Duration
	}{
		"true clocks":              {[]time.Duration{s, 0, 3 * s}, 0},
		"reader ahead":             {[]time.Duration{40 * s, 41 * s, 39 * s}, 40 * s},
		"reader behind":            {[]time.Duration{-time.Hour, -time.Hour}, -time.Hour},
		"one wrong process":        {[]time.Duration{time.Hour, 0, 0}, 0},
		"one of two is wrong":      {[]time.Duration{-time.Hour, 0}, 0},
		"reader and process wrong": {[]time.Duration{0, 40 * s, 40 * s}, 40 * s},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := new(Reports)
			if got := watch(r, s, tt.ages...); got != 0 {
				t.Errorf("%s: got %v at the first read, want 0", name, got)
			}
			if got := watch(r, 12*s, tt.ages...); got != tt.want {
				t.Errorf("%s: got %v, want %v", name, got, tt.want)
			}
		})
	}
}

func TestOffsetFollowsAClockThatIsSetButNoShortDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := new(Reports)
		for i, step := range []struct{ lasts, age, want time.Duration }{
			{30 * s, 0, 0}, {40 * s, 20 * s, 0}, {40 * s, 20 * s, 20 * s}, {12 * s, 0, 0},
		} {
			if got := watch(r, step.lasts, step.age, step.age); got != step.want {
				t.Errorf("step %d: got %v, want %v", i, got, step.want)
			}
		}
	})
}

func TestOneReadShowsALargeDifference(t *testing.T) {
	for _, tt := range []struct {
		age  time.Duration
		rate float64
		want time.Duration
	}{{12 * s, 10, 0}, {40 * s, 10, 40 * s}, {time.Hour, 0, 0}, {-3 * s, 10, 0}, {-40 * s, 0, -40 * s}} {
		synctest.Test(t, func(t *testing.T) {
			c := sdk.ChannelReport{Outcomes: outcome.History{CompleteUntil: time.Now(), MaxReportInterval: 12 * s}.Text()}
			c.Load.Started.Blue = tt.rate
			r := new(Reports)
			r.Convert(time.Now(), []sdk.Report{{At: time.Now().Add(-tt.age), Channels: []sdk.ChannelReport{c}}})
			if got := r.Difference(); got != tt.want {
				t.Errorf("age %v at %v requests a second: got %v, want %v", tt.age, tt.rate, got, tt.want)
			}
		})
	}
}

func TestHeartbeatIsAsOldAsItsLastChange(t *testing.T) {
	for clockError, firstAge := range map[time.Duration]time.Duration{0: 0, -time.Hour: time.Hour, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			var h Heartbeats
			wantAge := func(at time.Time, want time.Duration) {
				t.Helper()
				offsets, _ := h.Observe("shop", time.Now(), map[string]time.Time{"ann": at})
				if got := time.Since(at.Add(offsets["ann"])); got != want {
					t.Errorf("clock error %v: got the age %v, want %v", clockError, got, want)
				}
			}
			wantAge(time.Now().Add(clockError), firstAge)
			<-time.After(10 * s)
			last := time.Now().Add(clockError)
			wantAge(last, 0)
			<-time.After(time.Minute)
			wantAge(last, time.Minute)
		})
	}
}
