package selection

import (
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Tolerance returns how many of the expected pods a budget allows to be unavailable.
func Tolerance(budget policyv1.PodDisruptionBudgetSpec, expected int32) int32 {
	if n, err := intstr.GetScaledValueFromIntOrPercent(budget.MaxUnavailable, int(expected), true); err == nil {
		return int32(n)
	}
	n, _ := intstr.GetScaledValueFromIntOrPercent(budget.MinAvailable, int(expected), true) // 0 if the field is not set
	return max(0, expected-int32(n))
}

// RequiredPods returns how many pods of a colour must stay ready. The colour needs some of the service's
// total pods, and gets the same part of the tolerance. It keeps one pod, unless the budget allows the
// loss of the whole service.
func RequiredPods(needed, total, tolerance int32) int32 {
	if tolerance >= total {
		return 0
	}
	return max(1, needed-int32((int64(tolerance)*int64(needed)+int64(total)-1)/int64(total)))
}
