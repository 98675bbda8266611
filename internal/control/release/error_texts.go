package release

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textCannotArchive       = message.Declare("run.cannot-archive", "channel %s: release %s cannot be archived: %w")
	textChannelDrifted      = message.Declare("run.channel-drifted", "%s: %w: channel %s has changed since release %s, so nothing was rolled back:\n  %s\n%s\nto deploy the old versions of the services in the channel anyway, run \"bluegreen rollback %s --force\"")
	textControllerOnly      = message.Declare("run.controller-only", "release %s: %w: only the controller of %s can run a plan with deploy.controller; change the templates there to begin a release")
	textDocumentEdited      = message.Declare("run.document-edited", "%s: %w: document %s was edited after release %s; \"bluegreen rollback %s --force\" discards the edit")
	textDocumentRefused     = message.Declare("run.document-refused", "release of document %s: %w: %s")
	textFileMissing         = message.Declare("run.file-missing", "plan: config: %w: this process does not have the file %s; begin the release with bluegreen apply")
	textFinishManualRelease = message.Declare("run.finish-manual-release", "channel %s: %w: a manual release is in progress; finish it first")
	textOtherRelease        = message.Declare("run.other-release-or-lane", "channel %s: %w: %s; to preview a version for testers or one tenant meanwhile, use a lane: bluegreen lane set (docs/preview.md)")
	textInNamedRelease      = message.Declare("run.in-named-release", "release %s of %s: %w")
	textInReleases          = message.Declare("run.in-releases", "releases of %s: %w")
	textInvalidField        = message.Declare("run.invalid-field", "plan: %s: %s")
	textListChangingService = message.Declare("run.list-changing-service", "plan: release %s adds or removes service %s and has not ended; list %s in add or in remove")
	textNameTaken           = message.Declare("run.name-taken", "channel %s: release %s has already ended (%s): choose a new release name")
	textNeedsDeploy         = message.Declare("run.needs-deploy", "plan: release %s has deployed code, and a plan without deploy cannot take that back; add deploy, or roll the release back")
	textNoSuchCommand       = message.Declare("run.no-such-command", "%s: %w: no such command")
	textNoSuchGate          = message.Declare("run.no-such-gate", "%s: %w: the step (%s) has no gate %q (want one of %q)")
	textNoSuchRelease       = message.Declare("run.no-such-release", "channel %s: %w named %q among the last %d; \"bluegreen releases %s\" lists them")
	textPossibleNow         = message.Declare("run.possible-now", "%w; possible now: %s")
	textRefused             = message.Declare("run.refused", "channel %s: %s")
	textReleaseReplaced     = message.Declare("run.release-replaced", "channel %s: release %s has ended and release %s has begun; \"bluegreen releases %s\" shows the result")
	textReleaseStopped      = message.Declare("run.release-stopped", "release of %s is %s: %w")
	textRenamePlan          = message.Declare("run.rename-plan", "channel %s: %w: %s; give the new plan another name in the field release")
	textSameContent         = message.Declare("run.same-content", "channel %s: %w: the documents already have this content")
	textSameVersions        = message.Declare("run.same-versions", "channel %s: %w: the services already have these versions")
	textStopBeforeReplace   = message.Declare("run.stop-before-replace", "channel %s: %w: %s is %s; pause or abort it before you replace it")
	textRunnerReplaced      = message.Declare("obstacle.runner-replaced", "release %s was replaced by %s, so this runner ends")
)
