package manual

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The offered moves in each state of a release without a plan. A star marks the usual next step.
func TestLegalMovesDependOnShareAndStage(t *testing.T) {
	tests := []struct {
		name  string
		share sdk.PerColor[int]
		stage sdk.PerColor[sdk.Stage]
		zero  bool
		want  string
	}{
		{"begun", sdk.Both(1), sdk.Both(sdk.Full), false, "abort-blue share-32 share-64 share close-blue close-green finish"},
		{"blue is out", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Green: sdk.Full}, false, "open-blue*"},
		{"blue is back", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Registered, Green: sdk.Full}, false, "abort-blue share-1* share close-blue"},
		{"blue has 8 percent", sdk.PerColor[int]{Blue: 2, Green: 23}, sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}, false, "abort-blue share-4 share-16* share promote-blue close-blue finish"},
		{"blue has everything", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}, false, "abort-blue share-64 share promote-blue* close-blue finish"},
		{"blue is accepted", sdk.PerColor[int]{Blue: 1}, sdk.Both(sdk.Full), false, "abort-blue share-64 share close-blue close-green* finish"},
		{"green is being drained", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Registered}, false, "abort-blue share-1 share close-green"},
		{"green is at stage out", sdk.PerColor[int]{Blue: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Full}, false, "open-green*"},
		{"green has its half", sdk.Both(1), sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Consuming}, false, "abort-green share-32 share promote-green close-green finish*"},
		{"blue was taken to zero", sdk.PerColor[int]{Green: 1}, sdk.PerColor[sdk.Stage]{Blue: sdk.Registered, Green: sdk.Full}, true, "abort-blue lift-blue* close-blue"},
	}
	for _, tt := range tests {
		ch := &sdk.Channel{
			APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
			Share: tt.share, Stage: tt.stage, Release: sdk.Release{Stable: sdk.Green},
		}
		if tt.zero {
			ch.Zero = &sdk.Zero{Color: sdk.Blue, By: "ann"}
		}
		if err := ch.Validate(); err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		newest := sdk.Blue
		if tt.name == "green has its half" {
			newest = sdk.Green
		}
		var got []string
		for _, m := range LegalMoves(ch, newest, sdk.Both(true)) {
			id := m.ID()
			if m.IsRecommended {
				id += "*"
			}
			got = append(got, id)
		}
		if text := strings.Join(got, " "); text != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.name, text, tt.want)
		}
	}
}
