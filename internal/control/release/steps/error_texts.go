package steps

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textAtStage             = message.Declare("step.at-stage", "%s is %s: %w")
	textCannotRestoreConfig = message.Declare("step.cannot-restore-config", "%s: %w: %s cannot return to the old configuration: %w")
	textDocumentInUse       = message.Declare("step.document-in-use", "document %s: %w: %s of channel %s changes it too; wait until that release is over")
	textInvalidDeployURL    = message.Declare("step.invalid-deploy-url", "deploy.url is not a valid URL")
	textManualChangeBy      = message.Declare("step.manual-change-by", "%s has changed the channel manually")
	textNoShareAtEnd        = message.Declare("step.no-share-at-end", "%s has no share, so the release cannot end; after a false alarm, run \"bluegreen lift %s\" before retry")
	textUnsupportedMethod   = message.Declare("step.unsupported-method", "this runner does not support the deployment method of the plan")
)
