package difference

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestJobJoinsTheRampWithAWholeShard(t *testing.T) {
	for name, tt := range map[string]struct {
		shards          sdk.PerColor[int]
		percent         int
		stage           sdk.Stage
		hasJoined, want bool
	}{
		"one shard in the ramp":        {sdk.Both(1), 64, sdk.Consuming, false, false},
		"one shard at the full load":   {sdk.Both(1), 100, sdk.Consuming, false, true},
		"less than a shard":            {sdk.Both(4), 16, sdk.Consuming, false, false},
		"a whole shard":                {sdk.Both(4), 25, sdk.Consuming, false, true},
		"the old code has one shard":   {sdk.PerColor[int]{Blue: 4, Green: 1}, 25, sdk.Consuming, false, false},
		"the new code has one shard":   {sdk.PerColor[int]{Blue: 1, Green: 4}, 25, sdk.Consuming, false, false},
		"the share falls back":         {sdk.Both(4), 1, sdk.Consuming, true, true},
		"the colour is opened again":   {sdk.Both(4), 0, sdk.Registered, true, false},
		"a comparison after promotion": {sdk.Both(1), 90, sdk.Full, false, true},
	} {
		ch := &sdk.Channel{
			State: sdk.Active, Services: []string{"order"},
			Share: sdk.PerColor[int]{Blue: tt.percent, Green: 100 - tt.percent}, Stage: sdk.PerColor[sdk.Stage]{Blue: tt.stage, Green: sdk.Full},
		}
		if tt.hasJoined {
			ch.WorkRamp = &sdk.WorkRamp{Color: sdk.Blue, Jobs: []string{"order/settle"}}
		}
		var reports []sdk.Report
		for _, c := range sdk.Colors {
			section := fmt.Appendf(nil, `{"jobs": {"settle": ""}, "shards": {"settle": %d}}`, tt.shards.Of(c))
			reports = append(reports, sdk.Report{Identity: sdk.Identity{Service: "order", Color: c}, Sections: map[string][]json.RawMessage{inventory.Section: {section}}})
		}
		if got := Compare(ch, reports, nil).WorkRamp(sdk.Blue, func(_, _, _ string) bool { return true }); (got != nil) != tt.want {
			t.Errorf("%s: got %+v, want the job in it: %t", name, got, tt.want)
		}
	}
}
