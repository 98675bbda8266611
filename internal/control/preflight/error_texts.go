package preflight

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of errors.
var (
	textCannotDeployRemedy  = message.Declare("setup.cannot-deploy-remedy", "correct the plan, or run the release on a host that can deploy")
	textLacksMethods        = message.Declare("setup.lacks-methods", "%s on %s lacks %s, which %s may call")
	textLacksMethodsRemedy  = message.Declare("setup.lacks-methods-remedy", "if these calls exist, abort, and first release the callers without them")
	textMixedVersions       = message.Declare("setup.mixed-versions", "these services run in more than one version: %s")
	textUncoloredCode       = message.Declare("setup.uncolored-code", "the new code runs without a colour, so a release cannot drain it or replace it: %s")
	textUncoloredCodeRemedy = message.Declare("setup.uncolored-code-remedy", "stop these processes, and make the deployment pass BLUE_GREEN_COLOR on; ssh and sudo drop variables")
	textUnsafeDifferences   = message.Declare("setup.unsafe-differences", "colour %s cannot get traffic: %s")
	textWholeBacklog        = message.Declare("setup.whole-backlog", "as soon as %s gets any traffic, it consumes the whole backlog of its consumer groups: at least %s")
	textWithCode            = message.Declare("setup.with-code", "%s [%s]")
)
