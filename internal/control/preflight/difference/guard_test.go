package difference

import (
	"encoding/json"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestColorLacksAnAddedServiceWhoseGuardHasNoInstance(t *testing.T) {
	var reports []sdk.Report
	for color, page := range map[sdk.Color]string{sdk.Blue: `{"i":[{"a":"10.0.0.1:80"}]}`, sdk.Green: `{}`} {
		reports = append(reports, sdk.Report{
			Identity: sdk.Identity{Service: "points", Color: color, Version: sdk.Guarded},
			Sections: map[string][]json.RawMessage{instancelist.Section: {json.RawMessage(page)}},
		})
	}
	for _, isAdded := range []bool{true, false} {
		ch := &sdk.Channel{State: sdk.Active, Services: []string{"points"}}
		ch.Lacks = Compare(ch, reports, func(string, sdk.Color) bool { return isAdded }).MissingParts()
		if !ch.HasOn("points", sdk.Blue) || ch.HasOn("points", sdk.Green) == isAdded {
			t.Errorf("added = %v: got the missing parts %+v, want green to lack only an added service", isAdded, ch.Lacks)
		}
	}
}
