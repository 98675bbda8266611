package reader

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

// blockers gives a code to each text of package wiretext.
var blockers = []message.Format{
	message.Declare("reported.registry-deferred", wiretext.RegistryDeferred),
	message.Declare("reported.registry-pending", wiretext.RegistryPending),
	message.Declare("reported.registry-overridden", wiretext.RegistryOverridden),
	message.Declare("reported.registry-deleting-edit", wiretext.RegistryDeletingEdit),
	message.Declare("reported.registry-not-owned", wiretext.RegistryNotOwned),
	message.Declare("reported.registry-throttled", wiretext.RegistryThrottled),
	message.Declare("reported.registry-login-incomplete", wiretext.RegistryLoginIncomplete),
	message.Declare("reported.registry-refused", wiretext.RegistryRefused),
	message.Declare("reported.guard-pending", wiretext.GuardPending),
	message.Declare("reported.guard-not-checked", wiretext.GuardNotChecked),
	message.Declare("reported.guard-unread", wiretext.GuardRegistryUnreadable),
	message.Declare("reported.guard-rule-foreign", wiretext.GuardRuleForeign),
	message.Declare("reported.guard-rule-unwritten", wiretext.GuardRuleUnwritten),
	message.Declare("reported.migrations-unread", wiretext.MigrationHistoryNotLoaded),
	message.Declare("reported.elasticjob-unread", wiretext.ElasticJobTreeNotLoaded),
	message.Declare("reported.not-subscribed", wiretext.NotSubscribed),
	message.Declare("reported.group-not-joined", wiretext.GroupNotJoined),
	message.Declare("reported.broadcasts-behind", wiretext.BroadcastsBehind),
	message.Declare("reported.worker-not-stopped", wiretext.WorkerNotStopped),
	message.Declare("reported.worker-not-refreshed", wiretext.WorkerNotRefreshed),
	message.Declare("reported.worker-not-listed", wiretext.WorkerNotListed),
	message.Declare("reported.group-not-left", wiretext.GroupNotLeft),
	message.Declare("reported.job-pending", wiretext.JobPending),
	message.Declare("reported.still-listed", wiretext.StillListed),
	message.Declare("reported.no-ready-connection", wiretext.NoReadyConnection),
	message.Declare("reported.part-panicked", wiretext.PartPanicked),
}
