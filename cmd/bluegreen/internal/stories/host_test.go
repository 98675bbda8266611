package stories

import (
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

func TestGateWorksWithoutOutput(t *testing.T) {
	for _, event := range []string{"block-output", "break-output"} {
		t.Run(event, func(t *testing.T) {
			r := tell(t, parse(t, "processes=1 unattended=true bad:stock-fails@start "+event+"@open-blue"), 1)
			if _, isAborted := r.Moments["aborting"]; !isAborted || r.StoppedBy != world.ByVerdict || r.Harmed > 50 {
				t.Errorf("got %+v and %d harmed requests, want an abort by the verdict and at most 50", r.Record.State, r.Harmed)
			}
		})
	}
}

func TestRunnerNamesLostOutput(t *testing.T) {
	r := tell(t, parse(t, "services=1 processes=1 rate=4 break-output/40s@drain-blue"), 1)
	if r.Record.State.Status != record.Completed || !strings.Contains(r.Journal, "lines were dropped") {
		t.Errorf("got %+v, want a completed release and a warning about the output", r.Record.State)
	}
}

func TestWrongClockOfTheRunnerChangesNoResult(t *testing.T) {
	for name, tt := range map[string]struct {
		story string
		want  func(world.Result) bool
	}{
		"good code completes":           {"", func(r world.Result) bool { return r.Record.State.Status == record.Completed && r.Failed == 0 }},
		"bad code is aborted":           {"bad:stock-fails@start", func(r world.Result) bool { return r.StoppedBy == world.ByVerdict && r.Harmed <= 50 }},
		"late fault is found":           {"bad:stock-fails@deploy-green", func(r world.Result) bool { return r.StoppedBy == world.ByBaseline }},
		"small half gets no deployment": {"ramp=default rate=20 capacity=14", func(r world.Result) bool { return len(r.Deployments) == 0 }},
	} {
		for _, clock := range []string{"8s", "-2m3s", "8h"} {
			t.Run(name+"/"+clock, func(t *testing.T) {
				if r := tell(t, parse(t, "processes=1 unattended=true runner-clock="+clock+" "+tt.story), 1); !tt.want(r) {
					t.Errorf("got %+v, stopped by %v, with %d deployments and %d failed requests", r.Record.State, r.StoppedBy, len(r.Deployments), r.Failed)
				}
			})
		}
	}
}

func TestStatusNamesAWrongClock(t *testing.T) {
	for clock, want := range map[string]string{"2m": "ahead of the clocks", "-2m": "behind the clocks"} {
		s := parse(t, "services=1 processes=1 get@out-blue runner-clock="+clock)
		s.Until = "out-green"
		if r := tell(t, s, 1); !regexp.MustCompile(`status/\d+: warning: the clock .*` + want).MatchString(r.Journal) {
			t.Errorf("clock %s: status does not say %q", clock, want)
		}
	}
}
