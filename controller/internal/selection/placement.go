// Package selection keeps the meaning of rules that select the pods of a service: anti-affinity, spread,
// autoscalers and disruption budgets. Their author counts on one set of pods, but they select both
// colours. The package does no I/O and reads no clock.
package selection

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// maxAffinityWeight is the highest weight of a preferred term.
const maxAffinityWeight = 100

// AdaptPlacement makes the anti-affinity and the spread of a colour's pod template hold within that
// colour. Across the colours they become preferences, so a release needs no more nodes or zones than the
// Deployment did. The template must have the labels of its colour.
func AdaptPlacement(pod *corev1.PodTemplateSpec) {
	ownColor := func(s *metav1.LabelSelector) *metav1.LabelSelector {
		return narrow(s, v1alpha1.LabelColor, metav1.LabelSelectorOpIn, pod.Labels[v1alpha1.LabelColor])
	}
	affinity := cmp.Or(pod.Spec.Affinity, &corev1.Affinity{})
	anti := cmp.Or(affinity.PodAntiAffinity, &corev1.PodAntiAffinity{})
	required, preferred := anti.RequiredDuringSchedulingIgnoredDuringExecution, anti.PreferredDuringSchedulingIgnoredDuringExecution
	for _, p := range preferred {
		if Selects(p.PodAffinityTerm.LabelSelector, pod.Labels) {
			p.PodAffinityTerm.LabelSelector = ownColor(p.PodAffinityTerm.LabelSelector)
			preferred = append(preferred, p)
		}
	}
	for i, term := range required {
		if Selects(term.LabelSelector, pod.Labels) {
			preferred = append(preferred, corev1.WeightedPodAffinityTerm{Weight: maxAffinityWeight, PodAffinityTerm: term})
			required[i].LabelSelector = ownColor(term.LabelSelector)
			// The term may also select other services. It still applies to all their pods.
			term.LabelSelector = narrow(term.LabelSelector, v1alpha1.LabelDeployment, metav1.LabelSelectorOpNotIn, pod.Labels[v1alpha1.LabelDeployment])
			required = append(required, term)
		}
	}
	for i, spread := range pod.Spec.TopologySpreadConstraints {
		if Selects(spread.LabelSelector, pod.Labels) && !slices.Contains(spread.MatchLabelKeys, v1alpha1.LabelColor) {
			pod.Spec.TopologySpreadConstraints[i].LabelSelector = ownColor(spread.LabelSelector)
			term := corev1.PodAffinityTerm{LabelSelector: spread.LabelSelector, TopologyKey: spread.TopologyKey}
			preferred = append(preferred, corev1.WeightedPodAffinityTerm{Weight: 1, PodAffinityTerm: term})
		}
	}
	if len(preferred) > 0 {
		affinity.PodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: required, PreferredDuringSchedulingIgnoredDuringExecution: preferred}
		pod.Spec.Affinity = affinity
	}
}

// RepelsOwnPods reports whether a required anti-affinity of a pod template selects its own pods.
func RepelsOwnPods(pod *corev1.PodTemplateSpec) bool {
	a := pod.Spec.Affinity
	return a != nil && a.PodAntiAffinity != nil && slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution,
		func(term corev1.PodAffinityTerm) bool { return Selects(term.LabelSelector, pod.Labels) })
}

// Selects reports whether a selector matches the labels. A nil or invalid selector matches nothing.
func Selects(s *metav1.LabelSelector, podLabels map[string]string) bool {
	selector, err := metav1.LabelSelectorAsSelector(s)
	return err == nil && selector.Matches(labels.Set(podLabels))
}

func narrow(s *metav1.LabelSelector, key string, op metav1.LabelSelectorOperator, value string) *metav1.LabelSelector {
	s = s.DeepCopy()
	s.MatchExpressions = append(s.MatchExpressions, metav1.LabelSelectorRequirement{Key: key, Operator: op, Values: []string{value}})
	return s
}
