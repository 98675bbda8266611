package printer

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// A command that takes longer than a second prints its activity, at increasing intervals.
func TestActivityIsReportedAtGrowingIntervals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := New(&out, &out, nil).StartActivity("asking Nacos", false)
		<-time.After(6 * time.Second)
		for range 10 { // new blockers do not restart the wait
			p.SetFromEvent(store.Waiting{Channel: "c", What: message.Text("converged"), Revision: 7, Holds: []fleet.Blocker{{Kind: fleet.KindDiffers, Service: "order"}}})
			<-time.After(10 * time.Second)
		}
		p.SetFromEvent(store.Settling{Channel: "c", What: message.Text("quiet"), For: 10 * time.Second})
		<-time.After(2 * time.Second)
		p.Set("the release is failed; an operator must act, see bluegreen status", 0)
		<-time.After(2 * time.Second)
		p.Stop()
		p.Stop()
		<-time.After(time.Minute)
		want := `… asking Nacos (1s)
… asking Nacos (5s)
… waiting for converged at revision 7; blockers: 1 (1s)
… waiting for converged at revision 7; blockers: 1 (5s)
… waiting for converged at revision 7; blockers: 1 (15s)
… waiting for converged at revision 7; blockers: 1 (30s)
    order/neutral differs
      remedy: run "bluegreen repair c"
… waiting for converged at revision 7; blockers: 1 (1m0s)
    order/neutral differs
      remedy: run "bluegreen repair c"
… waiting for converged at revision 7; blockers: 1 (1m30s)
    order/neutral differs
      remedy: run "bluegreen repair c"
… quiet (1s of 10s)
… the release is failed; an operator must act, see bluegreen status (1s)
`
		if got := out.String(); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
		var none *Activity
		none.Set("nothing", 0)
		none.SetDescription("nothing")
		none.Stop()
	})
}
