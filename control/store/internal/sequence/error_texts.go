package sequence

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textAbortedWithFindings = message.Declare("sequence.aborted-with-findings", "channel %s: colour %s was aborted, but %s")
	textCannotDrain         = message.Declare("sequence.cannot-drain", "%s has lost its share, but cannot be drained: %s; start these processes, because their messages and jobs wait")
	textCannotLift          = message.Declare("sequence.cannot-lift", "cannot lift the emergency stop of channel %s: %w")
	textInRevision          = message.Declare("sequence.in-revision", "channel %s: revision %d: %w")
	textOldCodeUnreached    = message.Declare("sequence.old-code-unreached", "channel %s: colour %s was aborted, but requests do not reach the old code: %s; deploy the old version to these processes, or accept their version with --mixed-versions")
	textRevisionNotOlder    = message.Declare("sequence.revision-not-older", "revision %d is not older than the current revision %d")
	textStillGetsCalls      = message.Declare("sequence.still-gets-calls", "%s still gets the calls to these services: %s; start these processes, because their messages and jobs wait")
	textStopUnused          = message.Declare("sequence.stop-unused", "stop these processes; they get no calls, but still handle messages and run jobs: %s")
	textUndeployedVersion   = message.Declare("sequence.undeployed-version", "these processes serve with a version that the release has not deployed: %s")
	textUnreportedServices  = message.Declare("sequence.unreported-services", "no process has sent a report for the services %s: the release ends without these services")
)
