package reference

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReferenceFollowsTheRecordedShares(t *testing.T) {
	var shares Timeline
	// Revision n is published in second 100 n. Revision 6 is unknown.
	for n, old := range map[int64]int{1: 90, 2: 1, 3: 0, 4: 15, 5: 0, 7: 0} {
		shares = shares.With(&sdk.Channel{Revision: n, Publish: sdk.PublishInfo{At: time.Unix(100*n, 0)}, Share: sdk.PerColor[int]{Blue: 100 - old, Green: old}})
	}
	for name, c := range map[string]struct {
		from, to int64
		want     Kind
	}{
		"before the first record":      {90, 110, Mixed},
		"across steps of the ramp":     {190, 210, Concurrent},
		"a tiny share of the old code": {290, 300, Concurrent},
		"the old code loses its share": {290, 310, Mixed},
		"the new code alone":           {310, 400, Past},
		"processes follow a retest":    {400, 405, Mixed},
		"in a retest":                  {405, 500, Concurrent},
		"a whole retest and more":      {390, 510, Mixed},
		"a revision is unknown":        {510, 520, Mixed},
		"since the last publish":       {710, 900, Past},
	} {
		if got := shares.kindBetween(sdk.Green, time.Unix(c.from, 0), time.Unix(c.to, 0)); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
