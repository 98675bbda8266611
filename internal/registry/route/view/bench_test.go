package view

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// BenchmarkPick shows that the cost of a pick does not depend on the number of instances.
func BenchmarkPick(b *testing.B) {
	r := rules(channel("checkout", "order"))
	for _, n := range []int{2, 100, 10_000} {
		instances := make([]string, n)
		for i := range instances {
			instances[i] = fmt.Sprintf("order/%s/%d", sdk.Colors[i%2], i)
		}
		v := New(instances, classify)
		b.Run(fmt.Sprintf("%d instances", n), func(b *testing.B) {
			request := requestWithDecision("checkout", sdk.Blue)
			b.ReportAllocs()
			for b.Loop() {
				v.Pick(r, sdk.Caller{Service: "gateway"}, request, sdk.Decision{})
			}
		})
	}
}
