package release

import "github.com/bluegreen-go/bluegreen/internal/message"

// Reasons against a rollback, or against the change of a document.
var (
	obstacleApplyPlanFrom   = message.Declare("obstacle.apply-plan-from", "to choose the versions yourself, apply a new plan; start from %s")
	obstacleApplyPlan       = message.Declare("obstacle.apply-plan", "to choose the versions yourself, apply a new plan")
	obstacleTakenBack       = message.Declare("obstacle.taken-back", "the rollback installs %s %s, which release %s has taken back")
	obstacleConfigMissing   = message.Declare("obstacle.config-missing", "it does not exist; check the namespace and the group, or create it in Nacos first%v")
	obstacleConfigNoReload  = message.Declare("obstacle.config-no-reload", "it is read by %s without a reload; use a plan with deploy that restarts these services")
	obstacleConfigNoReader  = message.Declare("obstacle.config-no-reader", "no process of channel %s reads it through package bgconfig%v")
	obstacleConfigNamesakes = message.Declare("obstacle.config-namesakes", "; processes read %s")
	obstacleConfigTwice     = message.Declare("obstacle.config-twice", "the plan lists it twice")
)
