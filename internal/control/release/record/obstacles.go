package record

import "github.com/bluegreen-go/bluegreen/internal/message"

// Reasons why a release cannot begin, abort or roll back.
var (
	obstacleFirstUnknown       = message.Declare("obstacle.first-unknown", `it is unknown which colour has new code; run "bluegreen abort %s blue" or "bluegreen abort %s green"`)
	obstacleBothDeployed       = message.Declare("obstacle.both-deployed", `%s was deployed too, and no plan says how to deploy; run "%s", deploy the old code there, then run "%s" and "%s"`)
	obstacleOldCodeGone        = message.Declare("obstacle.old-code-gone", "%s has no process with the old code of %s; start one first")
	obstacleOldServiceGone     = message.Declare("obstacle.old-service-gone", "%s has no process of service %s with the old code")
	obstacleDeploymentBegun    = message.Declare("obstacle.deployment-begun", "the deployment of %s has begun, and may still restart its processes with the new code")
	obstacleNoCertificate      = message.Declare("obstacle.no-certificate", "%s has no drain certificate, which would list its processes with the old code")
	obstacleMayBeNew           = message.Declare("obstacle.may-be-new", "%s %s may have the new code, and further processes may follow")
	obstacleTooFewOld          = message.Declare("obstacle.too-few-old", "%s has only %d processes of service %s with the old code, but needs %d")
	obstacleNoOldProcess       = message.Declare("obstacle.no-old-process", "service %s has no %s process, so its old version is unknown; start it, or list a new service in add too")
	obstacleNoOldVersion       = message.Declare("obstacle.no-old-version", "service %s reports no version, so a rollback could not restore it; restart it with %s, or with the metadata bg.version if it has no SDK")
	obstacleVersionsUnknown    = message.Declare("obstacle.versions-unknown", "it is unknown which versions run now: %v")
	obstacleLeftChannel        = message.Declare("obstacle.left-channel", "%s has left the channel, so a rollback does not restore it")
	obstacleRunsAgain          = message.Declare("obstacle.runs-again", "%s was removed, and now runs %s")
	obstacleRunsOther          = message.Declare("obstacle.runs-other", "%s went from %q to %q, and now runs %s")
	obstacleSeveralOldVersions = message.Declare("obstacle.several-old-versions", "service %s runs the versions %q on %s, so its old version is unclear; restart it with one version")
	obstacleBothNew            = message.Declare("obstacle.both-new", "both colours have the new code")
	obstacleOldCodeUnknown     = message.Declare("obstacle.old-code-unknown", "it is unknown whether the old code still runs: %v")
)
