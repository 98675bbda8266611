package selection

import (
	"testing"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func TestAntiAffinityIgnoresOnlyTheOtherColorOfTheService(t *testing.T) {
	labelsOf := func(deployment, color string) map[string]string {
		return map[string]string{"tier": "api", v1alpha1.LabelDeployment: deployment, v1alpha1.LabelColor: color}
	}
	tier := &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "api"}}
	pod := &corev1.PodTemplateSpec{Labels: labelsOf("order", "blue"), Spec: corev1.PodSpec{
		Affinity:                  &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{LabelSelector: tier}}}},
		TopologySpreadConstraints: []corev1.TopologySpreadConstraint{{LabelSelector: tier}},
	}}
	AdaptPlacement(pod)
	for _, c := range []struct {
		other                 map[string]string
		isRepelled, isCounted bool
	}{
		{labelsOf("order", "blue"), true, true},
		{labelsOf("order", "green"), false, false},
		{labelsOf("stock", "green"), true, false},
		{tier.MatchLabels, true, false},
		{nil, false, false},
	} {
		pod.Labels = c.other
		if isRepelled, isCounted := RepelsOwnPods(pod), Selects(pod.Spec.TopologySpreadConstraints[0].LabelSelector, c.other); isRepelled != c.isRepelled || isCounted != c.isCounted {
			t.Errorf("got repelled = %v and counted in the spread = %v, want %+v", isRepelled, isCounted, c)
		}
	}
}

func TestTotalFollowsOnlyTheIncreasesThatAMetricExplains(t *testing.T) {
	type usage = map[corev1.ResourceName]int32 // the target is 80; 0: unknown
	for name, c := range map[string]struct {
		usage       usage
		asked, want int32
	}{
		"constant memory":              {usage{"memory": 65}, 5, 3},
		"memory above its target":      {usage{"memory": 90}, 7, 7},
		"fewer replicas":               {usage{"memory": 20}, 2, 2},
		"only CPU":                     {usage{"cpu": 65}, 5, 5},
		"CPU of the serving colour":    {usage{"memory": 65, "cpu": 50}, 5, 4},
		"unknown metric":               {usage{"memory": 65, "cpu": 0}, 5, 3},
		"more than a release explains": {usage{"memory": 65, "cpu": 0}, 9, 9},
	} {
		a := &autoscalingv2.HorizontalPodAutoscaler{Status: autoscalingv2.HorizontalPodAutoscalerStatus{DesiredReplicas: c.asked}}
		for kind, percent := range c.usage {
			a.Spec.Metrics = append(a.Spec.Metrics, autoscalingv2.MetricSpec{
				Resource: &autoscalingv2.ResourceMetricSource{Name: kind, Target: autoscalingv2.MetricTarget{AverageUtilization: new(int32(80))}},
			})
			var status autoscalingv2.MetricStatus
			if percent > 0 {
				status.Resource = &autoscalingv2.ResourceMetricStatus{Current: autoscalingv2.MetricValueStatus{AverageUtilization: &percent}}
			}
			a.Status.CurrentMetrics = append(a.Status.CurrentMetrics, status)
		}
		if got := Total(Scaling{Autoscaler: a, Asked: c.asked, Last: 3, ReadyPods: 6, IsInRelease: true}); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestColorGetsItsPartOfABudget(t *testing.T) {
	for i, c := range []struct {
		budget policyv1.PodDisruptionBudgetSpec
		want   [3]int32 // of a colour with 1, 5 and all of 10 pods
	}{
		{policyv1.PodDisruptionBudgetSpec{MinAvailable: new(intstr.Parse("8"))}, [3]int32{1, 4, 8}},
		{policyv1.PodDisruptionBudgetSpec{MinAvailable: new(intstr.Parse("20"))}, [3]int32{1, 5, 10}},
		{policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.Parse("25%"))}, [3]int32{1, 3, 7}},
		{policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.Parse("100%"))}, [3]int32{}},
	} {
		n := Tolerance(c.budget, 10)
		if got := [3]int32{RequiredPods(1, 10, n), RequiredPods(5, 10, n), RequiredPods(10, 10, n)}; got != c.want {
			t.Errorf("budget %d: got the required pods %v, want %v", i, got, c.want)
		}
	}
}
