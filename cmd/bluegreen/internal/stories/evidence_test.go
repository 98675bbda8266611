package stories

import (
	"regexp"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// In a train of five, the changed service tail02 gets no call.
func TestReleaseGoesOnOnlyWithEvidence(t *testing.T) {
	const train = "train=5 processes=1 rate=4 unattended=true "
	for name, tt := range map[string]struct {
		story, plan string
		end         record.Status
		says        string
	}{
		"shortest plan":              {"ramp=default services=1 work=jobs,messages unattended=true", "", record.Completed, `blue has 16%`},
		"shortest plan and bad code": {"ramp=default services=1 unattended=true bad:order-fails@start", "", record.Aborted, `order`},
		"steps and slow code":        {"ramp=steps services=1 unattended=true bad:order-slow@start", "", record.Aborted, `took`},
		"untried":                    {train + "undeclared=true", "ramp: {steps: [50], maxHold: 2m}", record.Waiting, `waits for more requests to tail02(?s:.*)tail02: its new code on blue has had no request.*"tail02 untried"`},
		"untried without holds":      {train + "undeclared=true", "ramp: {steps: []}", record.Waiting, `"tail02 untried"`},
		"untried and accepted":       {train + "undeclared=true unattended=false promote@waiting+5s", "ramp: {steps: [50], maxHold: 1m}", record.Completed, `"tail02 untried"`},
		"untried and declared":       {train, "ramp: {steps: [50], maxHold: 1m}", record.Completed, `not tried: tail02`},
		"idle environment":           {train + "undeclared=true", "idle: true", record.Completed, `not tried: tail02`},
		"rule keeps all users":       {"services=1 unattended=true rule=green:100 bad:order-fails@start", "ramp: {steps: [50], hold: 30s}", record.Waiting, `entry rules keep users on green.*last-week.*"ramp unused"`},
		"rule and a short ramp":      {"services=1 rate=20 unattended=true rule=green:100", "ramp: {steps: [25], hold: 15s}", record.Waiting, `"ramp unused"`},
		"rule and few requests":      {"services=1 rate=1 unattended=true rule=green:100", "ramp: {steps: [25], hold: 15s}", record.Completed, ``},
		"rule keeps most users":      {"services=1 unattended=true rule=green:80", "ramp: {steps: [50], hold: 30s}", record.Completed, ``},
		"rule for the new code":      {"services=1 unattended=true rule=blue:100", "ramp: {steps: [50], hold: 30s}", record.Completed, ``},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, tt.story)
			s.Plan = tt.plan
			r := tell(t, s, 1)
			if r.Record.State.Status != tt.end || !regexp.MustCompile(tt.says).MatchString(r.Journal) {
				t.Errorf("got %+v, want it %s, and the output %q", r.Record.State, tt.end, tt.says)
			}
			if _, isDrained := r.Moments["out-green"]; tt.end != record.Completed && isDrained {
				t.Error("green was drained, want the old code to stay")
			}
			if s.Ramp == "default" && r.Harmed > 50 {
				t.Errorf("got %d harmed requests, want only those of a canary", r.Harmed)
			}
		})
	}
}

func TestOpenQuestionStillAbortsBadCode(t *testing.T) {
	s := parse(t, "train=5 processes=1 rate=10 undeclared=true unanswered=10m bad:stock-fails@waiting+20s")
	s.Plan, s.Until = "ramp: {steps: [50], maxHold: 1m}", "aborted"
	r := tell(t, s, 1)
	if lasted := r.Moments["aborted"] - r.FirstHarm; r.StoppedBy != world.ByQuestion || endOf(r).Status != record.Aborted || lasted > 2*time.Minute {
		t.Errorf("got %+v after %v of harm, first stopped by %v; want a question, and an abort within two minutes", r.Record.State, lasted, r.StoppedBy)
	}
}

func TestIdleEnvironmentWaitsForNoRequest(t *testing.T) {
	s := parse(t, "train=5 processes=1 undeclared=true unattended=true")
	s.Plan, s.RateAt = "idle: true", func(time.Duration) float64 { return 0 }
	if took, isCompleted := tell(t, s, 1).Moments["completed"]; !isCompleted || took > 7*time.Minute {
		t.Errorf("completed: %v after %v, want seven holds of 30 s, the full load and two deployments", isCompleted, took)
	}
}
