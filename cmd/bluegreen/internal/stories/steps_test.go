package stories

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestSlownessStopsTheFirstDrainOnlyIfItReturns(t *testing.T) {
	for want, isSlow := range map[record.Status]func(world.Call) bool{
		record.Failed:    func(c world.Call) bool { return c.Load > 31 },
		record.Completed: func(c world.Call) bool { return c.Elapsed > 40*time.Second && c.Elapsed < 65*time.Second },
	} {
		s := parse(t, "services=1 processes=1 rate=40")
		s.Plan, s.Unattended = "ramp: {steps: [50], hold: 15s}\n", true
		s.Code = func(c world.Call) (e world.Effect) {
			if isSlow(c) {
				e.Delay = 500 * time.Millisecond
			}
			return e
		}
		if r := tell(t, s, 1); r.Record.State.Status != want || !strings.Contains(r.Journal, "the drain begins again") {
			t.Errorf("got %+v, want %s after a second attempt", r.Record.State, want)
		}
	}
}

// Each story begins in the last watch. Some processes reconnect 15 s after the others.
func TestHarmDuringAnOutageStopsTheRelease(t *testing.T) {
	for name, c := range map[string]struct {
		events string
		want   record.Status
		why    string
	}{
		"reports return late":           {"bad:order-fails cut:gateway/55s cut:order-blue/55s", record.Aborted, "gate health has failed: worse"},
		"good colour returns late":      {"bad:order-green-fails cut:order-blue/55s", record.Waiting, "the health gate needs a decision: both colours run the same code, so check the processes of green"},
		"first reports show no traffic": {"bad:order-green-fails cut:gateway/55s cut:order-blue/55s", record.Waiting, "the health gate needs a decision: both colours run the same code, so check the processes of green"},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "services=1 processes=1 rate=4 "+strings.ReplaceAll(c.events+" outage/40s ", " ", "@open-green+25s "))
			s.Unattended = true
			if got := tell(t, s, 1).Record.State; got.Status != c.want || !strings.HasPrefix(got.Why, c.why) {
				t.Errorf("got %+v, want a stop with %q", got, c.why)
			}
		})
	}
}

func TestBatchOfSlowRequestsIsNoHarm(t *testing.T) {
	for name, story := range map[string]string{
		"in the load test":            "exports:200/1m@load-test+20s",
		"in the last watch with gRPC": "protocol=grpc exports:400/2m@last-watch",
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, smallFleet+story)
			s.Unattended = true
			r := tell(t, s, 1)
			if r.Record.State.Status != record.Completed || r.StoppedBy != world.ByNobody {
				t.Errorf("got %+v and a stop by %v, want a release without a stop", r.Record.State, r.StoppedBy)
			}
			if r.Exports < 300 {
				t.Errorf("got %d exports, want at least 300", r.Exports)
			}
		})
	}
}

func TestCodeThatFailsOnlyUnderLoadIsAborted(t *testing.T) {
	s := parse(t, "services=1 processes=1 rate=20 bad:order-chokes@start")
	s.Unattended = true
	if got := tell(t, s, 1).Record.State; got.Status != record.Aborted {
		t.Errorf("got %+v, want an abort", got)
	}
}

// autoscaler gives each host the capacity for its earlier load, and fails the calls beyond that capacity.
type autoscaler struct {
	usualRate float64 // calls a second on a host before the release
	target    float64 // the part of the capacity that it wants in use

	mu    sync.Mutex
	calls map[string]map[int]int // by host and second
}

func (a *autoscaler) admit(c world.Call) (e world.Effect) {
	const period, startTime, loadWindow = 15, 15, 4 // seconds
	if c.Service != "order" || c.IsNew {
		return e
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.calls[c.Host] == nil {
		a.calls[c.Host] = map[int]int{}
	}
	calls, now := a.calls[c.Host], int(c.Elapsed/time.Second)
	calls[now]++
	rateBefore := func(end, seconds int) (rate float64) {
		for i := end - seconds; i < end; i++ {
			rate += float64(calls[i]) / float64(seconds)
		}
		return rate
	}
	known := a.usualRate
	for end := period; end+startTime <= now; end += period {
		known = max(known, rateBefore(end, period))
	}
	if c.Random*rateBefore(now, loadWindow) > known/a.target {
		e.Status, e.IsHarmful = http.StatusServiceUnavailable, true
	}
	return e
}

// A load test of two steps, at 75 and 100 %, makes 60 to 85 requests fail here.
func TestLoadTestGivesAnAutoscalerTime(t *testing.T) {
	s := parse(t, "services=1 processes=1 rate=80 ramp=production")
	s.Unattended, s.Until = true, "deploy-blue"
	s.Code = (&autoscaler{usualRate: 40, target: 0.6, calls: map[string]map[int]int{}}).admit
	r := tell(t, s, 1)
	if _, hasDeployed := r.Moments["deploy-blue"]; !hasDeployed || r.Harmed > 0 {
		t.Errorf("got %+v after %d failed requests, want a deployment without any", r.Record.State, r.Harmed)
	}
}
