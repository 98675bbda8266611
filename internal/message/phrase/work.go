package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// jobs matches the reasons why no process runs a job.
var jobs = []message.Format{
	message.Declare("job.paused", "the job is paused since %+v by %+v"),
	message.Declare("job.no-process", "no running process has the job"),
	message.Declare("job.only-lanes", "only processes in lanes have the job: run it with bluegreen job run %s %+v --lane %s"),
	message.Declare("job.none-may-run", "no process may run the job: %v"),
	message.Declare("job.unpublished-both", "blue and green may run the job, but has not published its definition yet"),
	message.Declare("job.unpublished", "%c may run the job, but has not published its definition yet"),
	message.Declare("job.other-definition-both", "the processes of blue and green have another definition of the job, which replaces the current definition soon after their next trigger time"),
	message.Declare("job.other-definition", "the processes of %c have another definition of the job, which replaces the current definition soon after their next trigger time"),
	message.Declare("job.clock-ahead", "shard %d last ran for trigger time %+v, which is in the future, and will not run before then: check the clocks of %+v and of this machine"),
	message.Declare("job.no-claims", "%v; only jobs without claims run"),
	message.Declare("job.at-stage-one", "%c (1 process) is at stage %s"),
	message.Declare("job.at-stage", "%c (%d processes) is at stage %s"),
	message.Declare("job.color-lacks-job", "%c has no process with the job"),
	message.Declare("job.both-colors", "%v, %v"),
}

// routing matches the details in the explanation of a call.
var routing = []message.Format{
	message.Declare("routing.from-request", "the trace context of the request"),
	message.Declare("routing.from-seed", "decided as for a new request with seed %d"),
	message.Declare("routing.no-revision", "%s (reports no revision; explained with the published revision %d)"),
	message.Declare("routing.lost-revision", "%s (has revision %d, which is no longer in the history; explained with the published revision %d)"),
	message.Declare("routing.older-revision", "%s (has revision %d; the published revision is %d)"),
}

// reasons matches the values of [sdk.Reason].
var reasons = []message.Format{
	message.Declare("decision.carried", "carried"),
	message.Declare("decision.arrived", "arrived"),
	message.Declare("decision.self", "self"),
	message.Declare("decision.pass", "pass"),
	message.Declare("decision.key", "key"),
	message.Declare("decision.visitor", "visitor"),
	message.Declare("decision.share", "share"),
	message.Declare("decision.brake", "brake"),
	message.Declare("decision.late", "late"),
	message.Declare("decision.corrected", "corrected"),
	message.Declare("decision.empty", "empty"),
	message.Declare("decision.entry", "entry:%s"),
	message.Declare("decision.chance", "chance:%s"),
	message.Declare("decision.ring", "ring:%s"),
}

// pods matches the texts with which the controller waits for pods.
var pods = []message.Format{
	message.Declare("pods.missing", "pods are missing: %v"),
	message.Declare("pods.no-time", "no time was left%v"),
	message.Declare("pods.release-missing", "the channel or its release is missing in Nacos%v"),
	message.Declare("pods.one-starts", "Deployment %s has %d of %d pods ready: pod %s: starting%v"),
	message.Declare("pods.one-is-unready", "Deployment %s has %d of %d pods ready: pod %s: %v"),
	message.Declare("pods.outdated", "Deployment %s has %d of %d pods ready, and %d pods run another version%v"),
	message.Declare("pods.too-few", "Deployment %s has %d of %d pods ready%v"),
	message.Declare("pods.not-updated", "Deployment %s is not updated yet%v"),
	message.Declare("pods.no-deployment", "colour %c has no Deployment for service %s yet%v"),
	message.Declare("pods.no-report", "pod %s does not report to Nacos as service %s; add the SDK to the program, or name its service in the pod annotation %s; a program without the SDK must register its colour, and needs the Helm value guard.channels%v"),
	message.Declare("pods.not-converged", "pod %s does not follow the rules yet%v"),
	message.Declare("pods.node-unreachable", "node %s is unreachable, so the pod may still be running%v"),
	message.Declare("pods.not-ready", "running, but not ready%v"),
	message.Declare("pods.exited", "container %s has exited: %+v"),
	message.Declare("pods.container", "container %s: %+v"),
}
