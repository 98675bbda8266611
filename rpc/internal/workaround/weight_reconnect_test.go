package workaround

import (
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
)

func TestWeightChangeKeepsTheConnection(t *testing.T) {
	equal := EqualIgnoringWeight(func(l, r *common.URL, exclude ...string) bool { return common.IsEquals(l, r, exclude...) })
	url := func(weight, color string) *common.URL {
		return common.NewURLWithOptions(common.WithIp("127.0.0.1"), common.WithPort("1"),
			common.WithParamsValue(constant.WeightKey, weight), common.WithParamsValue("bg.color", color))
	}
	cached := url("100", "blue")
	if !equal(url("33", "blue"), cached) || cached.GetParam(constant.WeightKey, "") != "33" {
		t.Errorf("a new weight made another instance, or was not taken over: %s", cached)
	}
	if equal(url("33", "green"), cached) {
		t.Error("another colour is the same instance")
	}
}
