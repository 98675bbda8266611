package job

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestMisfirePolicies checks that each trigger time either has a run, or is counted as missed and
// logged.
func TestMisfirePolicies(t *testing.T) {
	everyFive := Every(5 * time.Second)
	outage := func(d time.Duration) func(*testService, *process) {
		return func(_ *testService, p *process) {
			p.setDisconnected(true)
			time.Sleep(d)
			p.setDisconnected(false)
		}
	}
	slowRun := func(w *testService, _ *process) {
		w.setRunDuration(17 * time.Second)
		time.Sleep(5 * time.Second)
		w.setRunDuration(0)
	}
	for _, tt := range []struct {
		name    string
		opts    []Option
		disturb func(*testService, *process)
		drops   bool
	}{
		{"newest after an outage", nil, outage(17 * time.Second), true},
		{"all after an outage", []Option{WithMisfirePolicy(RunAll)}, outage(17 * time.Second), false},
		{"all within the starting deadline", []Option{WithMisfirePolicy(RunAll), WithStartingDeadline(20 * time.Second)}, outage(time.Minute), true},
		{"none after an outage", []Option{WithMisfirePolicy(SkipMissed)}, outage(time.Minute), true},
		{"newest after a long run", nil, slowRun, true},
		{"all after a long run", []Option{WithMisfirePolicy(RunAll)}, slowRun, false},
		{"none after a long run", []Option{WithMisfirePolicy(SkipMissed)}, slowRun, true},
		{"none after a long run, by the older option", []Option{WithoutMisfire()}, slowRun, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				w := newTestService(t)
				w.options = []sdk.Option{sdk.WithLogger(slog.New(slog.NewTextHandler(&log, nil)))}
				w.setRunDuration(0)
				p := w.start("b1", sdk.Blue, everyFive, 1, tt.opts...)
				time.Sleep(22 * time.Second)
				from := everyFive.Last(time.Now())
				before := len(w.startedRuns(time.Time{}))
				tt.disturb(w, p)
				time.Sleep(2 * time.Minute)
				to := everyFive.Last(time.Now())
				ran, missed := len(w.startedRuns(time.Time{}))-before, int(p.job.Status().Counts.Missed)
				if triggers := int(to.Sub(from) / (5 * time.Second)); ran+missed != triggers {
					t.Errorf("%d runs and %d missed of %d trigger times", ran, missed, triggers)
				}
				if tt.drops != (missed > 0) {
					t.Errorf("%d missed, want some: %t", missed, tt.drops)
				}
				w.stopAndVerify()
				if logged := strings.Contains(log.String(), "dropped runs"); logged != tt.drops {
					t.Errorf("logged: %t, want %t:\n%s", logged, tt.drops, log.String())
				}
			})
		})
	}
}

func TestMisfirePolicyArguments(t *testing.T) {
	for _, tt := range []struct {
		opts []Option
		want string
	}{
		{[]Option{WithMisfirePolicy(9)}, "misfire policy 9: want job.RunNewest"},
		{[]Option{WithMisfirePolicy(RunAll), WithoutMisfire()}, "conflicts with WithoutMisfire"},
		{[]Option{WithMisfirePolicy(RunAll), WithoutClaims()}, "conflicts with WithoutClaims"},
		{[]Option{WithMisfirePolicy(SkipMissed), WithoutClaims()}, ""},
	} {
		err := newConfig(tt.opts).checkPolicy()
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("got %v, want %q", err, tt.want)
		}
	}
}
