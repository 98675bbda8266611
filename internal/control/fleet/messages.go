package fleet

import "github.com/bluegreen-go/bluegreen/internal/message"

// Details of blockers that other packages create, too.
var (
	MsgTooFewProcesses  = message.Declare("blocker.too-few", "%d of %d processes")
	MsgRequestsInFlight = message.Declare("blocker.in-flight", "%d %s requests in flight")
	MsgNotRestarted     = message.Declare("blocker.not-restarted", "has not been restarted yet")
	MsgMixedVersions    = message.Declare("blocker.mixed-versions", "has version %q, but another process has %q")
	MsgWarmingUp        = message.Declare("blocker.warming-up", "has been up for %s of the required %s")
)

// Details of the other blockers.
var (
	msgSeenEarlier                  = message.Declare("blocker.seen-earlier", "last seen earlier in this release")
	msgLastSeen                     = message.Declare("blocker.last-seen", "last seen %s UTC")
	msgStateUnknown                 = message.Declare("blocker.unknown-until-dead", "the state of the process is unknown until an operator declares it dead")
	msgUnknownChannel               = message.Declare("blocker.unknown-channel", "does not know the channel yet")
	msgDocumentDiffers              = message.Declare("blocker.other-document", "has rules with hash %s instead of %s")
	msgAtRevision                   = message.Declare("blocker.at-revision", "at revision %d")
	msgNotConverged                 = message.Declare("blocker.not-converged", "has not converged; the source of its rules is %s")
	msgWithProblems                 = message.Declare("blocker.with-problems", "%s (%s)")
	msgWithTasks                    = message.Declare("blocker.with-tasks", "%s: %s")
	msgDidYouMean                   = message.Declare("blocker.did-you-mean", "did you mean %s?")
	msgColorDown                    = message.Declare("blocker.down", "has no process in Nacos, and no caller reports that it reaches one; only colour %s runs this service")
	msgSeenByCaller                 = message.Declare("blocker.seen-by", "instance at %s, reported by process %s:%d")
	msgUnexpectedVersion            = message.Declare("blocker.unexpected-version", "has version %q, but this release expects colour %s to have version %q")
	msgServiceRemoved               = message.Declare("blocker.service-removed", "still runs, but the deployed version does not have this service; stop the process")
	msgWrongVersion                 = message.Declare("blocker.wrong-version", "has version %q, not %q")
	msgVersionDiffersFromOtherColor = message.Declare("blocker.unlike-other-color", "has version %q, but colour %s has version %q")
)
