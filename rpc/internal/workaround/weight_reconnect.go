// Defect: dubbo-go v3.3.3 closes the connection of an instance and opens a new one when only the
// weight of the instance has changed.
//
// Workaround: its comparison of instances ignores the weight.
//
// Obsolete when: RegistryDirectory keeps the invoker of an instance whose weight has changed.

package workaround

import (
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
)

// EqualIgnoringWeight returns a comparison that ignores the weight. The comparison copies the new weight
// to the URL in use.
func EqualIgnoringWeight(before common.CompareURLEqualFunc) common.CompareURLEqualFunc {
	return func(fresh, cached *common.URL, exclude ...string) bool {
		if before(fresh, cached, exclude...) {
			return true
		}
		if !before(fresh, cached, append([]string{constant.WeightKey}, exclude...)...) {
			return false
		}
		cached.SetParam(constant.WeightKey, fresh.GetParam(constant.WeightKey, ""))
		return true
	}
}
