package stories

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestHalfThatIsTooSmallForItsMessagesStopsTheLoadTest(t *testing.T) {
	got := tell(t, parse(t, "services=1 processes=1 rate=4 ramp=production feed=heavy unattended=true"), 1).Record.State
	if got.Status != record.Failed || got.Deployed || !strings.Contains(got.Why, "books rows falls behind on green") || !strings.Contains(got.Why, "add capacity") {
		t.Errorf("got %+v, want a stop for capacity before the deployment", got)
	}
}

func TestOneMessageThatNeedsTheOldCodeStopsItsDrain(t *testing.T) {
	r := tell(t, parse(t, "services=1 processes=1 rate=4 feed=rare unattended=true"), 1)
	if _, isOut := r.Moments["out-green"]; isOut || !r.Record.State.IsAsking || !strings.Contains(r.Record.State.Why, `"order books referred"`) {
		t.Errorf("got %+v, and green is out: %v; want a question about the message before that", r.Record.State, isOut)
	}
}
