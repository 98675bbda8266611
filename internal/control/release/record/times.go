package record

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// StepTime is the duration of one step, by cause.
type StepTime struct {
	Step string `json:"step"`
	// Processes is the time until all processes followed the new rules and requests had ended.
	Processes  time.Duration `json:"processes,omitempty"`
	Deployment time.Duration `json:"deployment,omitempty"`
	Hold       time.Duration `json:"hold,omitempty"` // includes gates
	People     time.Duration `json:"people,omitempty"`
}

// Total returns the whole duration of the step.
func (t StepTime) Total() time.Duration { return t.Processes + t.Deployment + t.Hold + t.People }

// Times returns the duration of each step, as far as the log goes back.
func (r *Record) Times() (times []StepTime) {
	for i := 1; i < len(r.Log); i++ {
		before := r.Log[i-1]
		now := r.Log[i]
		if before.Status == Completed {
			continue // the time until a rollback belongs to no step
		}
		if len(times) == 0 || times[len(times)-1].Step != now.Step {
			times = append(times, StepTime{Step: now.Step})
		}
		t := &times[len(times)-1]
		took := now.At.Sub(before.At)
		switch before.Status {
		case Holding:
			t.Hold += took
		case Waiting, Paused, Failed, Aborted:
			t.People += took
		default:
			switch {
			case isDeploymentStep(now.Step):
				t.Deployment += took
			case now.Input == Shift, before.Input == Shift && strings.HasPrefix(now.Step, string(plan.Share)):
				t.Hold += took
			default:
				t.Processes += took
			}
		}
	}
	return times
}

// SumTimes returns the sum of the durations as a step with the name "all".
func SumTimes(times []StepTime) StepTime {
	sum := StepTime{Step: "all"}
	for _, t := range times {
		sum.Processes = sum.Processes + t.Processes
		sum.Deployment = sum.Deployment + t.Deployment
		sum.Hold = sum.Hold + t.Hold
		sum.People = sum.People + t.People
	}
	return sum
}

func isDeploymentStep(step string) bool {
	for _, c := range sdk.Colors {
		if step == (plan.Step{Kind: plan.DeployTo, Color: c}).String() {
			return true
		}
	}
	return false
}
