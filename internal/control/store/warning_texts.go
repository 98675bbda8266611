package store

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/cutwork"
)

// Warnings of the steps, and texts that their errors quote.
var (
	obstacleRestore      = message.Declare("obstacle.restore", "run bluegreen restore with the last backup; if there is no backup, run bluegreen repair CHANNEL to recover the rules from the running processes")
	obstacleLostDocument = message.Declare("obstacle.lost-document", "processes follow revision %d, but the document is gone")
	obstacleLostRevision = message.Declare("obstacle.lost-revision", "processes follow revision %d, but the document has revision %d")
	obstacleNotInRelease = message.Declare("obstacle.not-in-release", "not part of an active release")
	obstacleUncertified  = message.Declare("obstacle.uncertified", "at stage out, but has no drain certificate")
	warnFewerProcesses   = message.Declare("warning.fewer-processes", "%s continues with %d of its %d processes, because no further one has started for %s; to require a number, set replicas")
	warnCutWork          = message.Declare("warning.cut-work", cutwork.Remedy)
	warnProxy            = message.Declare("warning.proxy", "run bluegreen hook %s --on-publish COMMAND, or --forget if there is no proxy any more")
	warnExternalWork     = message.Declare("warning.external-work", "requests, consumers and jobs inside the external instances of %s")
	warnNoWorker         = message.Declare("warning.no-worker", "any work that %s starts with %s, because it reports no worker")
	warnWebSocketsStay   = message.Declare("warning.websockets-stay", "they stay on this colour until their process restarts")
	warnWebSocketsClose  = message.Declare("warning.websockets-close", "their process closes them %s after the drain has begun")
	warnNoBroker         = message.Declare("warning.no-broker", "message consumers without the SDK (no broker is configured, so they cannot be listed)")
	warnForeignConsumer  = message.Declare("warning.foreign-consumer", "consumer %s of group %s has no SDK and still consumes on a host of the colour")
	warnMoreConsumers    = message.Declare("warning.more-consumers", "%d more consumers without the SDK")
	warnBrokersUnread    = message.Declare("warning.brokers-unread", "message consumers without the SDK, because the brokers could not be queried: %s")
	warnWebSockets       = message.Declare("warning.websockets", "WebSockets of %s whose handler has returned (%d, at %q); %v")
)
