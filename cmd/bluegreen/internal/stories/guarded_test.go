package stories

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestGuardedService(t *testing.T) {
	for name, tt := range map[string]struct {
		story       string
		want        record.Status
		wantJournal string
	}{
		"the guard dies twice":         {"kill-guard/40s@deploy-blue kill-guard/10s@share-blue", record.Completed, "DEPLOY v2 on order-green"},
		"rollback after completion":    {"rollback@completed+5s", record.GivenUp, "DEPLOY v1 on order-green"},
		"abort":                        {"abort@share-blue", record.GivenUp, "in the external instances of order; to stop that, run: bluegreen rollback shop"},
		"its new code fails":           {"ramp=short rate=20 bad:order-fails@start", record.GivenUp, "worse: order"},
		"the new code behind it fails": {"ramp=short rate=20 bad:stock-fails@start", record.GivenUp, "worse: stock"},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "guarded=order ramp=quick processes=1 rate=4 "+tt.story), 1)
			if got := r.Record.State.Status; got != tt.want || !strings.Contains(r.Journal, tt.wantJournal) {
				t.Errorf("got a release that is %s, want %s, and %q in its journal", got, tt.want, tt.wantJournal)
			}
			if r.Failed > r.Harmed || tt.want == record.Completed && len(r.Notes) > 0 {
				t.Errorf("got %d failed requests, of which %d have met bad code, and the notes %v", r.Failed, r.Harmed, r.Notes)
			}
		})
	}
}
