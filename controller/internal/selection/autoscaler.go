package selection

import (
	"cmp"
	"math"
	"slices"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Scaling is the input of [Total].
type Scaling struct {
	Autoscaler  *autoscalingv2.HorizontalPodAutoscaler // nil: the template has none
	Asked       int32                                  // the replicas of the template
	Last        int32                                  // the previous result of [Total]
	ReadyPods   int32                                  // of the template and both colours
	IsInRelease bool
}

// Total returns the number of pods that the whole load of a service needs.
//
// An autoscaler multiplies the usage ratio by the pods of both colours. That is right for a load that
// the pods share, such as CPU. But memory does not fall with more pods, so each pod that a release adds
// would raise the result again. With such a metric, Total follows an increase only as far as a
// metric explains it.
func Total(s Scaling) int32 {
	a := s.Autoscaler
	if a == nil || s.Asked <= s.Last || s.Last == 0 || !slices.ContainsFunc(a.Spec.Metrics, growsWithPods) {
		return s.Asked
	}
	total := max(s.Last, *cmp.Or(a.Spec.MinReplicas, new(int32(1))))
	for i, m := range a.Spec.Metrics {
		var current autoscalingv2.MetricStatus
		if i < len(a.Status.CurrentMetrics) {
			current = a.Status.CurrentMetrics[i]
		}
		switch ratio, isKnown := usageRatio(m, current); {
		case !isKnown:
			if !s.IsInRelease || s.Asked > 2*s.Last { // the pods of a release cannot be the cause
				return s.Asked
			}
		case ratio > 1:
			return s.Asked
		case !growsWithPods(m) && a.Status.DesiredReplicas == s.Asked: // the autoscaler writes its status after the replicas
			total = max(total, int32(math.Ceil(ratio*float64(s.ReadyPods))))
		}
	}
	return min(total, s.Asked)
}

// growsWithPods reports whether the metric asks for more replicas when idle pods are added.
func growsWithPods(m autoscalingv2.MetricSpec) bool {
	return m.Resource != nil && m.Resource.Name == corev1.ResourceMemory ||
		m.ContainerResource != nil && m.ContainerResource.Name == corev1.ResourceMemory ||
		m.External != nil && m.External.Target.Type == autoscalingv2.ValueMetricType ||
		m.Object != nil && m.Object.Target.Type == autoscalingv2.ValueMetricType
}

// usageRatio returns the value of a metric divided by its target. The average of an external or object
// metric is unknown, because the autoscaler divides by the template's own pods, and it has none.
func usageRatio(m autoscalingv2.MetricSpec, s autoscalingv2.MetricStatus) (ratio float64, isKnown bool) {
	switch {
	case m.Resource != nil && s.Resource != nil:
		return averageRatio(s.Resource.Current, m.Resource.Target)
	case m.ContainerResource != nil && s.ContainerResource != nil:
		return averageRatio(s.ContainerResource.Current, m.ContainerResource.Target)
	case m.Pods != nil && s.Pods != nil:
		return averageRatio(s.Pods.Current, m.Pods.Target)
	case m.External != nil && s.External != nil:
		return divide(s.External.Current.Value, m.External.Target.Value)
	case m.Object != nil && s.Object != nil:
		return divide(s.Object.Current.Value, m.Object.Target.Value)
	}
	return 0, false
}

func averageRatio(current autoscalingv2.MetricValueStatus, target autoscalingv2.MetricTarget) (ratio float64, isKnown bool) {
	if current.AverageUtilization != nil && target.AverageUtilization != nil {
		return float64(*current.AverageUtilization) / float64(*target.AverageUtilization), true
	}
	return divide(current.AverageValue, target.AverageValue)
}

func divide(a, b *resource.Quantity) (ratio float64, isKnown bool) {
	if a == nil || b == nil || b.IsZero() {
		return 0, false
	}
	return a.AsApproximateFloat64() / b.AsApproximateFloat64(), true
}
