package observe

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
)

func TestReleasesShowTheFailuresOfOtherChannels(t *testing.T) {
	for want, foreign := range map[string]baseline.Foreign{
		"40 of 900":                        {},
		"40 of 900 (38 by channel stock)":  {Failed: 38, Channel: "stock"},
		"40 of 900 (38 by other channels)": {Failed: 38, Channel: "stock", HasEarlier: true},
	} {
		if row := releaseTable([]record.Summary{{Requests: 900, Failed: 40, Foreign: foreign}}, false)[1]; !slices.Contains(row, want) {
			t.Errorf("got the row %q, want the cell %q", row, want)
		}
	}
}
