package reader

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

// blockers has the texts that the SDKs up to 0.10.0 report. [Blocker] also finds [wiretext.NoInstance], which has no words.
var blockers = []message.Format{
	wiretext.RegistryDeferred,
	wiretext.RegistryPending,
	wiretext.RegistryOverridden,
	wiretext.RegistryDeletingEdit,
	wiretext.RegistryNotOwned,
	wiretext.RegistryThrottled,
	wiretext.RegistryLoginIncomplete,
	wiretext.RegistryRefused,
	wiretext.GuardPending,
	wiretext.GuardNotChecked,
	wiretext.GuardRegistryUnreadable,
	wiretext.GuardRuleForeign,
	wiretext.GuardRuleUnwritten,
	wiretext.MigrationHistoryNotLoaded,
	wiretext.ElasticJobTreeNotLoaded,
	wiretext.NotSubscribed,
	wiretext.GroupNotJoined,
	wiretext.BroadcastsBehind,
	wiretext.WorkerNotStopped,
	wiretext.WorkerNotRefreshed,
	wiretext.WorkerNotListed,
	wiretext.GroupNotLeft,
	wiretext.JobPending,
	wiretext.StillListed,
	wiretext.NoReadyConnection,
	wiretext.PartPanicked,
}
