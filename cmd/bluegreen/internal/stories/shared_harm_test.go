package stories

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// halfForFiveMinutes leaves the time for all experiments in one step.
const halfForFiveMinutes = "ramp: {steps: [50], hold: 5m}\ndrain: {steps: [25]}\n"

func countWithholdings(r world.Result) (count int) {
	for _, c := range r.Record.Log {
		if c.Event.Kind == response.Moved && c.Event.Cause == response.Shared {
			count++
		}
	}
	return count
}

func TestBothColoursSufferInTheRamp(t *testing.T) {
	const crashes = "neighbors=apart bad:order-trips@start "
	for name, tt := range map[string]struct {
		story, why   string
		want         record.Status
		withholdings int
	}{
		"a crashed callee":       {crashes, "has ended twice without the new code", record.Aborted, 2},
		"the runner is killed":   {crashes + "kill-runner/20s@share-blue+40s", "has ended twice without the new code", record.Aborted, 2},
		"another release":        {crashes + "team-release:front@start+20s", "has had a share too", record.Waiting, 3},
		"an outage":              {"services=1 database:100/90s@share-blue+20s", "", record.Completed, 1},
		"an outage that returns": {"services=1 database:100/20s@share-blue+20s database:100/20s@share-blue+80s database:100/20s@share-blue+140s", "", record.Completed, 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "processes=1 rate=10 unattended=true "+tt.story)
			s.Plan = halfForFiveMinutes
			r := tell(t, s, 1)
			if got := endOf(r); got.Status != tt.want || !strings.Contains(got.Why, tt.why) || countWithholdings(r) != tt.withholdings {
				t.Errorf("got %s after %d experiments: %s\nwant %s after %d: %s", got.Status, countWithholdings(r), got.Why, tt.want, tt.withholdings, tt.why)
			}
		})
	}
}

func TestHarmHasOneOwner(t *testing.T) {
	s := parse(t, "processes=1 rate=10 unattended=true neighbors=apart team-release:stock@start+10s team-bug:stock@share-blue+90s")
	s.Plan = halfForFiveMinutes
	r := tell(t, s, 1)
	own, other := r.Record.Summary(), r.OtherRecord.Summary()
	if r.Record.State.Status != record.Completed || r.OtherRecord.Conviction() == "" {
		t.Fatalf("got %s and %s, want that only the other release is aborted", own.Result, other.Result)
	}
	if f := own.Foreign; f.Release != other.Release || f.Channel != other.Channel || f.Failed < own.Failed*9/10 || other.Foreign.Failed > 0 {
		t.Errorf("got %+v of %d failed requests, and %+v in the other release; want nearly all charged to that one", f, own.Failed, other.Foreign)
	}
	for _, text := range []string{"has found the cause, and has aborted its release " + other.Release, "of them because of release " + other.Release} {
		if !strings.Contains(r.Journal, text) {
			t.Errorf("no output has %q", text)
		}
	}
}
