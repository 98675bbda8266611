package session

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// FaultyServices returns the changed services for which the step of a failed release has failed: their new pods do
// not work, or the release has refused their change as unsafe. A full quota or a full cluster is no fault of a service.
func FaultyServices(v *cluster.View, s *State) []string {
	p := s.Progress
	if !p.IsRunning() || p.State.Status != record.Failed {
		return nil
	}
	return slices.DeleteFunc(p.Members(), func(name string) bool {
		var hasBrokenPod, isRefused bool
		if service := v.Services[name]; service != nil {
			hasBrokenPod = service.Colors.Of(p.Plan.First).CountPods(func(pod pods.Pod) bool {
				return pod.Version == p.New()[name] && !pod.IsTerminating && (pod.IsBroken || pod.HasFailed)
			}) > 0
		}
		for _, d := range s.Record.Facts.Differences {
			isRefused = isRefused || d.Service == name && !d.Refusal.IsZero() && p.Step().Phase == plan.Ramping
		}
		return !hasBrokenPod && !isRefused
	})
}
