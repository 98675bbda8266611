package stories

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// The first run of the new code fails in each story.
func TestNextRunDecidesOnAFailedJob(t *testing.T) {
	failure := world.Effect{Status: http.StatusInternalServerError}
	for name, c := range map[string]struct {
		next         world.Effect
		wantQuestion bool
	}{
		"it succeeds":     {world.Effect{}, false},
		"it fails":        {failure, true},
		"it does not end": {world.Effect{Delay: 24 * time.Hour}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "services=1 processes=1 rate=4 ramp=quick work=jobs")
			var hasFailed atomic.Bool
			s.Unattended, s.Code = true, func(call world.Call) world.Effect {
				switch {
				case call.Kind != "job" || !call.IsNew:
					return world.Effect{}
				case hasFailed.Swap(true):
					return c.next
				}
				return failure
			}
			r := tell(t, s, 1)
			hasAsked := strings.Contains(r.Journal, `promote accepts ["order reprice failures"`)
			if _, isCompleted := r.Moments["completed"]; hasAsked != c.wantQuestion || isCompleted == c.wantQuestion {
				t.Errorf("got a question: %v, and the end %+v; want a question: %v", hasAsked, r.Record.State, c.wantQuestion)
			}
		})
	}
}
