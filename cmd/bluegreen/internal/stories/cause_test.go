package stories

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestReleaseFindsTheCauseOfHarm(t *testing.T) {
	// One half cannot carry this rush, and both together can. At the rate of smallFleet, both would still refuse 4 % of it
	// in bursts, and chance would decide the end; TestAims/rush judges that as a rate.
	const rush = "rate=20 capacity=40 rush:150"
	for _, tt := range []struct {
		name, story string
		want        record.Status
		move        string // in the journal
		deployments int
	}{
		{"rush at full load", rush + "/90s@drain-green", record.Completed, "the traffic has fallen", 2},
		{"rush in the ramp", rush + "/1m@share-blue", record.Completed, "green suffers at a load that no half has carried", 2},
		{"outage in the load test", "database:100/30s@load-test+16s", record.Completed, "the harm has ended", 2},
		{"short outage in the last watch", "database:100/30s@last-watch+3s", record.Completed, "worse than before the release", 2},
		{"long outage in the last watch", "database:100/2m@last-watch+3s", record.Completed, "as a witness", 4},
		{"witness of code with other services", "differs=services database:100/2m@last-watch+3s", record.Completed, "as a witness", 4},
		{"late failures", "bad:order-fails@deploy-green", record.Aborted, "as a witness", 3},
		{"late failures of a service without the SDK", "guarded=order bad:order-fails@deploy-green", record.Aborted, "as a witness", 3},
		{"late slowness with a new configuration", "work=config bad:order-slow@deploy-green", record.Aborted, "as a witness", 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := tell(t, parse(t, smallFleet+"unattended=true "+tt.story), 1)
			if got := r.Record.State; got.Status != tt.want || len(r.Deployments) != tt.deployments {
				t.Errorf("got %+v after %d deployments, want %s after %d", got, len(r.Deployments), tt.want, tt.deployments)
			}
			if !strings.Contains(r.Journal, tt.move) {
				t.Errorf("the journal lacks %q", tt.move)
			}
		})
	}
}

func TestFixDoesNotWait(t *testing.T) {
	s := parse(t, smallFleet+"ramp=production bad:order-fails@start replace@aborted+5s")
	s.Until = "serve-v3"
	if got, want := timeUntilFixServes(tell(t, s, 1)), 40*time.Second; got > want {
		t.Errorf("got the first request after %v and the deployment, want at most %v", got, want)
	}
}

func TestFailingServiceHidesNoSmallHalf(t *testing.T) {
	r := tell(t, parse(t, "services=3 processes=1 rate=20 capacity=12 errors=14 unattended=true"), 1)
	if got := r.Record.State; got.Status != record.Failed || len(r.Deployments) > 0 {
		t.Errorf("got %+v after %d deployments, want a stop before the first one", got, len(r.Deployments))
	}
}

// The overload may hide the fault from the verdict, so the end of this release varies. No promise may break in it.
func TestOverloadLeavesFailingCodeNoLongTime(t *testing.T) {
	const story = "ramp=quick services=1 processes=1 rate=4 capacity=3 work=messages replace@deploy-blue bad:order-flaky@start+1.763s outage/10s@start+3.841s"
	if r := tell(t, parse(t, story), 1); !r.Record.State.Over() {
		t.Errorf("got %+v after a stop by %v, want a release that has ended", r.Record.State, r.StoppedBy)
	}
}
