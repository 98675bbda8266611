package deployment

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textForcedCertificate = message.Declare("deployment.forced-certificate", "channel %s: the drain certificate of colour %s was issued with --force: %w")
	textForeignService    = message.Declare("deployment.foreign-service", "service %s is not in the channel (%s)")
	textNewCertificate    = message.Declare("deployment.new-certificate", "colour %s has a new drain certificate since the last batch; specify the version of the new code, so that restarted processes can be recognized")
	textNotDeployable     = message.Declare("deployment.not-deployable", "channel %s: colour %s is %s: %w")
)
