package coverage

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLaneLeaksNameTheCallers(t *testing.T) {
	const plain = "stock has callers without the SDK (/shop.Stock/Take from 10.0.0.1 (host of order))"
	onlyInLane := func(s *shop) { s.stock.Identity.Color, s.stock.Identity.Lane = sdk.Neutral, "f-1" }
	upgraded := func(s *shop) { s.order.SDK = "0.10.0" }
	for name, tt := range map[string]struct {
		changes []change
		want    string
	}{
		"all callers have the SDK":      {nil, ""},
		"a caller of the baseline":      {[]change{plainClient}, plain},
		"a declared caller":             {[]change{plainClient, fact(stock, census.Intended, "callers")}, plain},
		"a caller of the lane":          {[]change{plainClient, onlyInLane}, plain},
		"a host without a client":       {[]change{sender("10.0.0.3")}, "from 10.0.0.3 (host of admin)"},
		"no baseline, and an old SDK":   {[]change{onlyInLane}, "callers with SDK 0.9.0 or earlier (order)"},
		"no baseline, and a recent SDK": {[]change{onlyInLane, upgraded}, ""},
	} {
		s := newShop()
		for _, change := range tt.changes {
			change(s)
		}
		leaks := FindLaneLeaks([]string{"stock"}, s.Reports, s.Now)
		if len(leaks) != min(1, len(tt.want)) || tt.want != "" && !strings.Contains(leaks[0].Text.String(), tt.want) {
			t.Errorf("%s: got %v, want %q", name, leaks, tt.want)
		}
	}
}
