package preview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestForecastNamesTheLimitsOfALargeRelease(t *testing.T) {
	p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {manual: true}\nramp: {startRate: 1.5, steps: doubling, hold: auto}\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{10, 3000} {
		e := newEstate(newIdleChannel(p, []string{"order"})).withTraffic(map[string]float64{"order": float64(size)})
		e.Channel().Key, e.Reports = "user", slices.Repeat([]sdk.Report{{Identity: sdk.Identity{Service: "order"}}}, size)
		f, err := lookAt(p, e)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"1 in 2000 requests, but callers without the SDK and proxies", "1 in 2000 users", "maxinbound.message.size"} {
			if got := strings.Contains(fmt.Sprint(f.Risks), text); got != (size > 10) {
				t.Errorf("%d processes: got %q in the risks: %t", size, text, got)
			}
		}
	}
}
