package wiretext

import "github.com/bluegreen-go/bluegreen/internal/message"

// The commands of 0.10.0 know these blockers only by their English text, so it must not change.

// Blockers without an argument.
var (
	RegistryDeferred          = message.Declare("reported.registry-deferred", "registry: held")
	RegistryPending           = message.Declare("reported.registry-pending", "registry: pending")
	RegistryOverridden        = message.Declare("reported.registry-overridden", "registry: overridden")
	RegistryDeletingEdit      = message.Declare("reported.registry-deleting-edit", "registry: Nacos deletes an old edit from its console within 70 s")
	RegistryThrottled         = message.Declare("reported.registry-throttled", "registry: Nacos throttles requests")
	RegistryLoginIncomplete   = message.Declare("reported.registry-login-incomplete", "registry: Nacos has not completed the login")
	RegistryRefused           = message.Declare("reported.registry-refused", "registry: Nacos refuses requests; the log of the process has the reason")
	RegistryNotOwned          = message.Declare("reported.registry-not-owned", "registry: not owned")
	GuardPending              = message.Declare("reported.guard-pending", "guard: pending")
	GuardNotChecked           = message.Declare("reported.guard-not-checked", "guard: has not looked yet")
	GuardRegistryUnreadable   = message.Declare("reported.guard-unread", "guard: registry unread")
	MigrationHistoryNotLoaded = message.Declare("reported.migrations-unread", "mq: history of handovers")
	ElasticJobTreeNotLoaded   = message.Declare("reported.elasticjob-unread", "job: ElasticJob's tree unread")
)

// Blockers in which %s stands for one name.
var (
	NotSubscribed      = message.Declare("reported.not-subscribed", "registry: not subscribed to %s")                                                          // a service
	GroupNotJoined     = message.Declare("reported.group-not-joined", "mq: %s not joined")                                                                     // a consumer group
	GroupNotLeft       = message.Declare("reported.group-not-left", "mq: %s not left")                                                                         // a consumer group
	BroadcastsBehind   = message.Declare("reported.broadcasts-behind", "mq: %s has not caught up on its broadcasts")                                           // a consumer group
	WorkerNotStopped   = message.Declare("reported.worker-not-stopped", "%s has not stopped")                                                                  // a worker
	WorkerNotRefreshed = message.Declare("reported.worker-not-refreshed", "%s has not succeeded yet")                                                          // a worker
	WorkerNotListed    = message.Declare("reported.worker-not-listed", "%s has not joined its member list in Nacos")                                           // a worker
	GuardRuleForeign   = message.Declare("reported.guard-rule-foreign", "guard: the routing rule %s has conditions of a user")                                 // a rule of Dubbo
	GuardRuleUnwritten = message.Declare("reported.guard-rule-unwritten", "guard: the routing rule %s cannot be written; the log of the guard has the reason") // a rule of Dubbo
	JobPending         = message.Declare("reported.job-pending", "job: %s pending")                                                                            // a job
	StillListed        = message.Declare("reported.still-listed", "%s still listed")                                                                           // service/colour
	NoReadyConnection  = message.Declare("reported.no-ready-connection", "%s has no ready connection")                                                         // service/colour
	PartPanicked       = message.Declare("reported.part-panicked", "%s: panicked")                                                                             // a part of the process
	NoInstance         = message.Declare("reported.no-instance", "%s")                                                                                         // service/colour
)
