package stories

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// expectedOutput is what the operator must see of a difference.
type expectedOutput struct {
	lines     []string
	isRefused bool // until the operator migrates the subscriptions
}

// differences has the values of the setting differs.
var differences = map[string]expectedOutput{
	"new-tag":            {[]string{"order: changed subscription orders in group billing from (tags paid) to (tags paid || refunded)"}, true},
	"dropped-tag":        {[]string{"order: changed subscription orders in group billing from (tags paid || refunded) to (tags paid)"}, false},
	"sql-selector":       {[]string{"order: changed subscription orders in group billing from (tags paid) to (SQL TAGS IN ('paid', 'refunded'))"}, true},
	"new-group":          {[]string{"order: added group bonus"}, false},
	"dropped-group":      {[]string{"order: removed group bonus"}, false},
	"dropped-base-group": {[]string{"order: removed group bonus"}, false},
	"new-topic":          {[]string{"order: added subscription bills in group billing (all messages)"}, true},
	"dropped-topic":      {[]string{"order: removed subscription bills in group billing (all messages)"}, false},
	"services":           {[]string{"coupons: removed service coupons", "points: added service points"}, false},
	"jobs": {[]string{
		"order: removed job expire (1 items, TZ=UTC */20 * * * * *)", "order: added job remind (1 items, TZ=UTC */20 * * * * *)",
		"order: changed job reprice from (1 items, TZ=UTC */20 * * * * *) to (1 items, TZ=UTC */15 * * * * *)",
	}, false},
}

// waysThroughARelease has the stories of each difference.
var waysThroughARelease = []struct {
	name, events string
	aborts       int
	want         record.Status
}{
	{"aborted before and after promote, and completed", "retry/5s@share-blue+8s retry/5s@drain-green+6s", 2, record.Completed},
	{"rolled back", "rollback@completed+10s", 0, record.GivenUp},
	{"given up", "give-up/5s@share-blue+8s", 1, record.GivenUp},
}

// TestColoursThatDiffer runs one way for each difference. With -n, as in the long form, it runs all ways.
func TestColoursThatDiffer(t *testing.T) {
	for i, name := range slices.Sorted(maps.Keys(differences)) {
		for k, way := range waysThroughARelease {
			if *countFlag == 0 && k != i%len(waysThroughARelease) {
				continue
			}
			t.Run(name+"/"+way.name, func(t *testing.T) {
				s := parse(t, "services=1 processes=1 rate=2 differs="+name+" "+way.events)
				s.Plan = "ramp: {startRate: 1, steps: [50], hold: 10s}\nverify: {hold: 10s}\n"
				r := tell(t, s, 1)
				if got := r.Record.State.Status; got != way.want || r.Failed > 0 || len(r.Notes) > 0 {
					t.Errorf("got a release that is %s, %d failed requests and the notes %q; want %s and none", got, r.Failed, r.Notes, way.want)
				}
				if aborts := strings.Count(r.Journal, "abort: aborting"); aborts != way.aborts || r.Work["new call"] == 0 {
					t.Errorf("got %d aborts and the work %v, want %d and calls of the new code", aborts, r.Work, way.aborts)
				}
				checkOutput(t, r, differences[name])
			})
		}
	}
}

func checkOutput(t *testing.T, r world.Result, want expectedOutput) {
	t.Helper()
	var lines []string
	for _, d := range r.Record.Facts.Differences {
		lines = append(lines, d.String())
	}
	if !slices.Equal(lines, want.lines) {
		t.Errorf("got the differences %q, want %q", lines, want.lines)
	}
	if got := strings.Contains(r.Journal, "bluegreen mq commit shop"); got != want.isRefused {
		t.Errorf("got a refusal: %t, want %t", got, want.isRefused)
	}
	for line := range strings.Lines(r.Journal) {
		if strings.Contains(line, "shop: warning:") && !strings.Contains(line, "backlog") { // each open names the backlog
			t.Errorf("got %q, want no warning", line)
		}
	}
}
