package cluster

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/selection"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Scale says how large the colours must be.
type Scale struct {
	Capacity decision.Capacity
	IsIdle   bool
}

// ScaleOf returns the scale for the state of a channel in Nacos.
func ScaleOf(ch *sdk.Channel, p *decision.Progress) Scale {
	return Scale{Capacity: decision.CapacityOf(ch, p), IsIdle: !p.IsRunning() && (ch == nil || !ch.IsActive())}
}

// Replicas returns the number of pods that each colour of the service must have.
func (s *Service) Replicas(scale Scale) sdk.PerColor[int32] {
	return decision.Replicas(s.totalReplicas(), scale.Capacity, scale.IsIdle)
}

// LastScale returns the scale with which the service was applied last. A colour that does not show
// its capacity gets the whole.
func (s *Service) LastScale() Scale {
	if !s.wasInRelease() {
		return ScaleOf(nil, nil)
	}
	var scale Scale
	for _, color := range sdk.Colors {
		var part plan.Percent
		if part.UnmarshalText([]byte(s.Colors.Of(color).annotation(annotationCapacity))) != nil {
			part = decision.Whole
		}
		scale.Capacity = scale.Capacity.With(color, part)
	}
	return scale
}

func (s *Service) wasInRelease() bool {
	for _, color := range sdk.Colors {
		if d := s.Colors.Of(color); d != nil && d.annotation(annotationCapacity) != capacityIdle {
			return true
		}
	}
	return false
}

// WasInRelease reports whether a release was in progress when a colour was applied last.
func (v *View) WasInRelease() bool {
	for _, s := range v.Services {
		if s.wasInRelease() {
			return true
		}
	}
	return false
}

// totalReplicas returns the number of pods that the whole load needs.
func (s *Service) totalReplicas() int32 {
	last, err := strconv.ParseInt(cmp.Or(s.Colors.Blue.annotation(annotationTotal), s.Colors.Green.annotation(annotationTotal)), 10, 32)
	switch {
	case s.Template != nil:
		ready := s.podHostNames(func(p pods.Pod) bool { return p.IsReady })
		return selection.Total(selection.Scaling{
			Autoscaler: s.Template.autoscaler, Asked: s.Template.Replicas(), Last: int32(last), ReadyPods: int32(len(ready)), IsInRelease: s.wasInRelease(),
		})
	case err != nil:
		return 1
	}
	return int32(last)
}

// FollowReplicas scales the colours whose template asks for another total than at their last change. Each
// colour keeps its part of the total. It may run concurrently with [Scope.Apply].
func (s *Scope) FollowReplicas(ctx context.Context) error {
	v, err := s.Read(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, service := range v.Services {
		total, scale := strconv.Itoa(int(service.totalReplicas())), service.LastScale()
		for _, color := range sdk.Colors {
			have := service.Colors.Of(color)
			if have == nil || have.annotation(annotationTotal) == total {
				continue
			}
			next := have.DeepCopy()
			metav1.SetMetaDataAnnotation(&next.ObjectMeta, annotationTotal, total)
			if next.Spec.Replicas = new(service.Replicas(scale).Of(color)); service.needsSparePod(scale, color) {
				next.Spec.Replicas = new(int32(2))
			}
			err := s.Client.Patch(ctx, next, client.MergeFromWithOptions(have.Deployment, client.MergeFromWithOptimisticLock{}))
			errs = append(errs, wrapWriteError("scale", next, ignoreConflict(err)))
		}
	}
	return errors.Join(errs...)
}
