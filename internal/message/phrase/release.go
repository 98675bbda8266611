package phrase

import "github.com/bluegreen-go/bluegreen/internal/message"

// differences matches the refusals and details in a comparison of the two colours.
var differences = []message.Format{
	message.Declare("difference.still-called", "service %s still refers to %s; first release a version of %s without this reference"),
	message.Declare("difference.old-consumers", "the consumers have an older SDK and would never leave the group; first release the current SDK with the same consumer groups on both colours"),
	message.Declare("difference.shared-group", `both colours share this consumer group, so messages would be lost; run "bluegreen mq prepare %s" and "bluegreen mq commit %s", or use a new consumer group for the new messages`),
	message.Declare("difference.dropped", "only the replaced release had it, and the new code of %+v refers to it; take %+v out of the release too, or keep %s in it"),
	message.Declare("difference.dropped-method", "only the replaced release had it; %+v may call it"),
	message.Declare("difference.removed-service", "%s: removed service %s"),
	message.Declare("difference.removed-interface", "%s: removed interface %s"),
	message.Declare("difference.added-group", "%s: added group %s"),
	message.Declare("difference.removed-group", "%s: removed group %s"),
	message.Declare("difference.added-subscription", "%s: added subscription %v"),
	message.Declare("difference.changed-subscription", "%s: changed subscription %v from (%+v) to (%+v)"),
	message.Declare("difference.selector", "%s in group %s (%+v)"),
	message.Declare("difference.in-group", "%s in group %s"),
}

// obstacles matches the texts that errors of a release quote.
var obstacles = []message.Format{
	message.Declare("obstacle.first-unknown", `it is unknown which colour has new code; run "bluegreen abort %s blue" or "bluegreen abort %s green"`),
	message.Declare("obstacle.both-deployed", `%c was deployed too, and no plan says how to deploy; run "%+v", deploy the old code there, then run "%+v" and "%+v"`),
	message.Declare("obstacle.old-code-gone", "%c has no process with the old code of %+v; start one first"),
	message.Declare("obstacle.old-service-gone", "%c has no process of service %s with the old code"),
	message.Declare("obstacle.deployment-begun", "the deployment of %c has begun, and may still restart its processes with the new code"),
	message.Declare("obstacle.no-certificate", "%c has no drain certificate, which would list its processes with the old code"),
	message.Declare("obstacle.may-be-new", "%s %s may have the new code, and further processes may follow"),
	message.Declare("obstacle.too-few-old", "%c has only %d processes of service %s with the old code, but needs %d"),
	message.Declare("obstacle.no-old-process", "service %s has no %c process, so its old version is unknown; start it, or list a new service in add too"),
	message.Declare("obstacle.several-old-versions", "service %s runs the versions %+v on %c, so its old version is unclear; restart it with one version"),
	message.Declare("obstacle.no-old-version", "service %s reports no version, so a rollback could not restore it; restart it with %s, or with the metadata bg.version if it has no SDK"),
	message.Declare("obstacle.other-channel", "service %s belongs to channel %s; release it there, or list it in add too"),
	message.Declare("obstacle.stranger", "service %s is not in channel %s, and has no blue or green process%v; list a new service in add too"),
	message.Declare("obstacle.versions-unknown", "it is unknown which versions run now: %v"),
	message.Declare("obstacle.left-channel", "%s has left the channel, so a rollback does not restore it"),
	message.Declare("obstacle.runs-again", "%s was removed, and now runs %+v"),
	message.Declare("obstacle.runs-other", "%s went from %q to %q, and now runs %+v"),
	message.Declare("obstacle.apply-plan-from", "to choose the versions yourself, apply a new plan; start from %+v"),
	message.Declare("obstacle.apply-plan", "to choose the versions yourself, apply a new plan"),
	message.Declare("obstacle.restore", "run bluegreen restore with the last backup; if there is no backup, run bluegreen repair CHANNEL to recover the rules from the running processes"),
	message.Declare("obstacle.lost-document", "processes follow revision %d, but the document is gone"),
	message.Declare("obstacle.lost-revision", "processes follow revision %d, but the document has revision %d"),
	message.Declare("obstacle.taken-back", "the rollback installs %s %+v, which release %s has taken back"),
	message.Declare("obstacle.not-in-release", "not part of an active release"),
	message.Declare("obstacle.uncertified", "at stage out, but has no drain certificate"),
	message.Declare("obstacle.config-missing", "it does not exist; check the namespace and the group, or create it in Nacos first%v"),
	message.Declare("obstacle.config-no-reload", "it is read by %+v without a reload; use a plan with deploy that restarts these services"),
	message.Declare("obstacle.config-no-reader", "no process of channel %s reads it through package bgconfig%v"),
	message.Declare("obstacle.config-namesakes", "; processes read %+v"),
}

// warnings matches the warnings of a step that have no code.
var warnings = []message.Format{
	message.Declare("warning.fewer-processes", "%s continues with %d of its %d processes, because no further one has started for %s; to require a number, set replicas"),
	message.Declare("warning.cut-work", "let the library wait for the longest item when it stops (asynq: Config.ShutdownTimeout), and use only the context that Do gives to the handler; see docs/workers.md"),
	message.Declare("warning.proxy", "run bluegreen hook %s --on-publish COMMAND, or --forget if there is no proxy any more"),
	message.Declare("warning.external-work", "requests, consumers and jobs inside the external instances of %s"),
	message.Declare("warning.no-worker", "any work that %s starts with %+v, because it reports no worker"),
	message.Declare("warning.websockets", "WebSockets of %s whose handler has returned (%d, at %+v); %v"),
	message.Declare("warning.websockets-stay", "they stay on this colour until their process restarts"),
	message.Declare("warning.websockets-close", "their process closes them %s after the drain has begun"),
	message.Declare("warning.no-broker", "message consumers without the SDK (no broker is configured, so they cannot be listed)"),
	message.Declare("warning.foreign-consumer", "consumer %s of group %s has no SDK and still consumes on a host of the colour"),
	message.Declare("warning.more-consumers", "%d more consumers without the SDK"),
	message.Declare("warning.brokers-unread", "message consumers without the SDK, because the brokers could not be queried: %+v"),
}
