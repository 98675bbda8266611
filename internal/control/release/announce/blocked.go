package announce

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
)

const (
	// longWait is the time after which people learn of a wait for processes or gates. It is above the default time
	// for which a gate may lack data.
	longWait = 90 * time.Second
	// longStart replaces it in a wait for new processes, unless deployments usually take more than half as long.
	longStart = 5 * time.Minute
)

// Blocked tells people once in each state of the release that its step waits for longer than usual. wrongVersions
// describes the services that have started with another version than the wanted one; they are told at once.
func (n *Notifier) Blocked(rec *record.Record, b timeline.Blocked, wrongVersions string) {
	limit := longWait
	if rec.Step().Kind == plan.DeployTo || !b.Platform.IsZero() {
		limit = max(longStart, 2*rec.DeploymentTime())
	}
	isWorking := rec.State.Status == record.Running || rec.State.Status == record.Holding
	if !isWorking || n.blockedRevision == rec.Revision {
		return
	}
	switch {
	case wrongVersions != "":
		n.sendProblem(rec, "the step waits: "+wrongVersions, "correct the deployment, or the version in the plan")
	case !b.Since.IsZero() && time.Since(b.Since) >= limit:
		n.sendProblem(rec, "the step waits: "+strings.Join(b.Lines(), "; "), "remove the cause; \"bluegreen status "+rec.Channel+"\" shows the remedies")
	default:
		return
	}
	n.blockedRevision = rec.Revision
}
