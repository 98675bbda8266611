package cluster

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textTooFew       = message.Declare("pods.too-few.v2", "Deployment %s has %d of %d pods ready")
	textOneIsUnready = message.Declare("pods.one-is-unready.v2", "%v: pod %s: %v")
	textOutdated     = message.Declare("pods.outdated.v2", "%v, and %d pods run another version")
	textNotUpdated   = message.Declare("pods.not-updated.v2", "Deployment %s is not updated yet")
	textNoDeployment = message.Declare("pods.no-deployment.v2", "colour %v has no Deployment for service %s yet")
	textNoReport     = message.Declare("pods.no-report.v2", "pod %s does not report to Nacos as service %s; add the SDK to the program, or name its service in the pod annotation %s; a program without the SDK must register its colour, and needs the Helm value guard.channels")
	textNotConverged = message.Declare("pods.not-converged.v2", "pod %s does not follow the rules yet")
	textPinning      = message.Declare("pods.pinning", "Deployment %s replaces the pods that name their images only by a tag")
)
