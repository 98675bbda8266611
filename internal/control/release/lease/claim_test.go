package lease

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestOwnerOfADeploymentLivesWhileNoHeartbeatIsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list := &List{Deployment: &Claim{Owner: "owner"}, Runners: []Heartbeat{{ID: "owner", At: time.Now()}, {ID: "self", At: time.Now()}}}
		detector, outageEnd := &deadOwnerDetector{self: "self"}, time.Now().Add(time.Hour)
		for ; !detector.isOwnerDead(list); time.Sleep(time.Second) {
			if time.Now().After(outageEnd) {
				list.Runners[1].At = time.Now()
			}
		}
		if got := time.Since(outageEnd); got < HeartbeatTimeout || got > time.Minute {
			t.Errorf("the owner counts as dead %v after the outage, want %v", got, HeartbeatTimeout)
		}
	})
}
