package plaincallers_test

import (
	"fmt"
	"math"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

// TestWhichBalancersFollowWeights needs no server, because load balancers read the weight from the
// URL of the instance.
func TestWhichBalancersFollowWeights(t *testing.T) {
	table := newResultTable("balancers", "dubbo-go 3.3.3, balancer")
	for _, name := range []string{
		constant.LoadBalanceKeyRandom, constant.LoadBalanceKeyRoundRobin, constant.LoadBalanceKeyLeastActive,
		constant.LoadBalanceKeyAliasMethod, constant.LoadBalanceKeyInterleavedWeightedRoundRobin,
		constant.LoadBalanceKeyConsistentHashing, constant.LoadBalanceKeyP2C,
	} {
		high, low := firstInstanceFraction(name, 900, 100), firstInstanceFraction(name, 100, 900)
		text := resultIgnores
		if math.Abs(high-0.9) < 0.03 && math.Abs(low-0.1) < 0.03 { // ten standard deviations
			text = resultFollows
		}
		t.Logf("%s: %.3f at 9:1, %.3f at 1:9", name, high, low)
		table.setCell("`"+name+"`", "weights", text)
	}
	table.compareWithDocs(t)
}

const balancerSampleSize = 10_000

// firstInstanceFraction returns the fraction of the calls that the first of two instances gets.
func firstInstanceFraction(balancer string, first, second int) float64 {
	const iface = "bluegreen.plain.Order"
	b := extension.GetLoadbalance(balancer)
	var list []base.Invoker
	for i, weight := range []int{first, second} {
		list = append(list, base.NewBaseInvoker(common.NewURLWithOptions(
			common.WithProtocol("tri"), common.WithIp("127.0.0.1"), common.WithPort(fmt.Sprint(30001+i)),
			common.WithPath(iface), common.WithParamsValue(constant.InterfaceKey, iface),
			common.WithParamsValue(constant.WeightKey, fmt.Sprint(weight)),
		)))
	}
	n := 0
	for i := range balancerSampleSize {
		inv := invocation.NewRPCInvocation(dubbotest.Method, []any{fmt.Sprint(i)}, nil)
		if b.Select(list, inv) == list[0] {
			n++
		}
	}
	return float64(n) / balancerSampleSize
}
