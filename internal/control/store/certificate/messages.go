package certificate

import "github.com/bluegreen-go/bluegreen/internal/message"

// Details of the blockers of a certificate.
var (
	msgOpenWork              = message.Declare("blocker.open-work", "%s: %s")
	msgWorkNotMoved          = message.Declare("blocker.not-moved", "has not moved to the other colour yet")
	msgRunningCount          = message.Declare("blocker.running", "%d running")
	msgUnconfirmedCount      = message.Declare("blocker.unconfirmed", "%d not acknowledged")
	msgOldRevision           = message.Declare("blocker.old-revision", "follows revision %d instead of revision %d")
	msgRequestCount          = message.Declare("blocker.requests", "%d %s requests")
	msgMessageCount          = message.Declare("blocker.messages", "%d messages")
	msgShardCount            = message.Declare("blocker.shards", "%d job shards")
	msgOtherWorkCount        = message.Declare("blocker.other-work", "%d %s items")
	msgNewProcess            = message.Declare("blocker.new-process", "the process is new since the last check")
	msgSinceLastCheck        = message.Declare("blocker.since-last-check", "%s since the last check")
	msgSinceCertificate      = message.Declare("blocker.since-certificate", "%s since the drain certificate was issued")
	msgLastArrival           = message.Declare("blocker.last-arrival", "%s; the last request was %q from %s (%q). The log of the process has its path. If that is a health check, add it to %s and restart the process")
	msgLastCall              = message.Declare("blocker.last-call", "%s; the last call was %q from %s, by a client without the SDK")
	msgLateCall              = message.Declare("blocker.late-call", "%s; work whose request has ended calls %q. Start such work with app.Go if it ends, and otherwise with package worker")
	msgCountersDecreased     = message.Declare("blocker.counters-decreased", "the request counter of the process has decreased")
	msgWrongRegistry         = message.Declare("blocker.other-registry", "%d processes have registered, but the registry shows none: set --registry-namespace and --registry-group to the namespace and group in which the services register")
	msgHostsStillEnabled     = message.Declare("blocker.still-enabled", "%d hosts are still enabled in the registry")
	msgFewerReportsThanHosts = message.Declare("blocker.fewer-reports", "%d hosts are in the registry, but only %d processes report")
)
