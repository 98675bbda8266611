package record

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textAbandoned           = message.Declare("release.abandoned", "release %s was abandoned; release the older version again")
	textAbortTooLate        = message.Declare("release.abort-too-late", "release of %s: %s: %w: %s has the new code too; \"bluegreen rollback %s\" deploys the old code again")
	textAlreadyOld          = message.Declare("release.already-old", "both colours have the code from before release %s; release an older version with a plan")
	textAlreadyRollingBack  = message.Declare("release.already-rolling-back", "the release is already being rolled back")
	textBothNew             = message.Declare("release.both-new", "%s has the new code too")
	textBothOld             = message.Declare("release.both-old", "both colours have the old code")
	textCompleted           = message.Declare("release.completed", "the release is completed")
	textDeploysWitness      = message.Declare("release.deploys-witness", "%s is getting the old code as a witness")
	textHasStatus           = message.Declare("release.has-status", "the release is %s")
	textInManualRelease     = message.Declare("release.in-manual-release", "manual release of %s: %w: %s")
	textInPlan              = message.Declare("release.in-plan", "release of %s: its plan: %w")
	textInVersions          = message.Declare("release.in-versions", "plan: deploy.versions: %w: %s")
	textInvalidRecord       = message.Declare("release.invalid-record", "release of %s: %w: step %d of %d, apiVersion %q")
	textManualRelease       = message.Declare("release.manual-release", "channel %s: %w: a manual release is in progress")
	textManualReleaseSince  = message.Declare("release.manual-release-since", "%s: %w: channel %s has had a manual release since release %s; release the old version with a plan")
	textNoAbortedDeployment = message.Declare("release.no-aborted-deployment", "no deployment is being aborted")
	textNoStep              = message.Declare("release.no-step", "no step is in progress")
	textNoWitness           = message.Declare("release.no-witness", "no witness is being compared")
	textNotAborted          = message.Declare("release.not-aborted", "the release is not aborted")
	textOldCodeCannotServe  = message.Declare("release.old-code-cannot-serve", "release of %s: %s: %w: %s; \"bluegreen rollback %s\" deploys the old code again")
	textPlanTooLarge        = message.Declare("release.plan-too-large", "plan: %w: the plan and the release state together exceed the limit of %s; shorten the plan")
	textRefusedInput        = message.Declare("release.refused-input", "%s: %w: %v")
	textRollingBack         = message.Declare("release.rolling-back", "the release is being rolled back")
	textSecondIsOld         = message.Declare("release.second-is-old", "the second colour does not have the new code")
	textUnknownInput        = message.Declare("release.unknown-input", "unknown input")
	textFirstLine           = message.Declare("prefix.first-line", "line 1: %w")
)
