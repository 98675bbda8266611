package verdict

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOneReferredMessageNeedsADecision(t *testing.T) {
	const finding = "order stock: 1 of its messages failed repeatedly on blue and then succeeded on green, such as A1; without green, such a message blocks its queue"
	for name, c := range map[string]struct {
		reporter sdk.Color
		isFinal  bool
		accepted []string
		want     string
	}{
		"in the ramp":              {green, false, nil, "no evidence.*; note: " + finding},
		"before the last drain":    {green, true, nil, "different: " + finding},
		"accepted":                 {green, true, []string{"order stock referred"}, "no evidence.*; note: " + finding},
		"the new code has done it": {blue, true, nil, "no evidence.*cannot be read"},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
			f.SetBlueShare(50)
			section := json.RawMessage(`{"group":"stock","referrals":{"messages":1,"firstID":"A1"}}`)
			report := sdk.Report{Identity: sdk.Identity{Service: "order", Color: c.reporter}, Sections: map[string][]json.RawMessage{inventory.GroupStateSection: {section}}}
			wantVerdict(t, Judge(Trial{Channel: f.Channel, New: blue, Reports: []sdk.Report{report}, Now: f.Now, Accepted: c.accepted, isFinal: c.isFinal}), c.want)
		})
	}
}
