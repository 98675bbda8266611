package release

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// crashAtEvent takes the only process of a service on blue away for a time, when an event has a text.
func (w *testCluster) crashAtEvent(text string, duration time.Duration) Option {
	return WithEventObserver(func(e timeline.Event) {
		if !strings.Contains(e.String(), text) {
			return
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		boot := w.clients["order/blue"].Identity().Boot
		w.backend.crashedBoots.Store(boot, true)
		time.AfterFunc(duration, func() { w.backend.crashedBoots.Delete(boot) })
	})
}

func TestTrafficLeavesASickColorWhenTheOtherOneHasRestarted(t *testing.T) {
	tier.Slow(t)
	for _, tt := range []struct {
		downFor   time.Duration
		want      record.Status
		why, ends string
	}{
		{10 * time.Second, record.Waiting, `needs a decision: .* check the processes of green`, `:0 full:out$`},
		{time.Hour, record.Failed, `^the share could not be taken back`, `:[1-9]\d* full:consuming$`},
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			w.startTrafficByProcess(func(id sdk.Identity, _ *rand.Rand) bool { return len(w.deployLog) == 2 && id.Color == sdk.Green })
			rec, _ := runUntilStatus(t, w, watchedPlan, tt.want, WithFailFast(true), w.crashAtEvent("green fails with the code that works on blue", tt.downFor))
			wantText(t, rec.State.Why, tt.why)
			wantText(t, w.formatPublishedStates(), tt.ends)
		})
	}
}
