package store

import "github.com/bluegreen-go/bluegreen/internal/message"

// The conditions of waits, for [WaitError.What] and the events. An argument is a colour, unless a comment says otherwise.
var (
	waitConverged      = message.Declare("wait.for.converged", "converged")
	waitOriginalConfig = message.Declare("wait.for.original-configuration", "original configuration")
	waitCapacity       = message.Declare("wait.for.capacity", "capacity")
	waitRightVersion   = message.Declare("wait.for.right-version", "running processes with the right version")
	waitBothColors     = message.Declare("wait.for.both-colors", "every service to have processes of both colours, before anything is published")
	waitAllReports     = message.Declare("wait.for.all-reports", "all registered instances to report")
	waitConfig         = message.Declare("wait.for.configuration", "configuration on %s")
	waitDeployed       = message.Declare("wait.for.deployed", "the deployed code on %s")
	waitQuiet          = message.Declare("wait.for.quiet", "%s to stay quiet")
	waitFinishWork     = message.Declare("wait.for.finish-work", "%s to finish its work")
	waitSilent         = message.Declare("wait.for.silent", "%s silent")
	waitJobRuns        = message.Declare("wait.for.job-runs", "the end of the job runs on %s")
	waitEndOfWork      = message.Declare("wait.for.work", "the end of the work on %s")
	waitQuietTime      = message.Declare("wait.for.quiet-time", "quiet time of %s")
	waitDrainCheck     = message.Declare("wait.for.drain-check", "drain check of %s")
	waitNextBatch      = message.Declare("wait.for.next-batch", "next batch of %s")
	waitStage          = message.Declare("wait.for.stage", "%s is %s") // a colour and the result of [describeStage]
)
