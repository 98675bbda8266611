package preview

import "github.com/bluegreen-go/bluegreen/internal/message"

// Texts of risks.
var (
	riskReleaseInProgress          = message.Declare("risk.release-in-progress", "a release is in progress: apply will refuse the plan until that release has ended")
	riskBacklog                    = message.Declare("risk.backlog", "%s gets the whole backlog of its consumer groups as soon as its traffic share is above 0")
	riskHoldBelowJitter            = message.Declare("risk.hold-below-jitter", "%s is shorter than the random delay of up to %s before processes change their weights: callers without the SDK may skip steps")
	riskNoRamp                     = message.Declare("risk.no-ramp", "the ramp has no steps: the new code gets all traffic at once")
	riskNoRampHold                 = message.Declare("risk.no-ramp-hold", "the ramp has no pause between its steps: there is no time to check the new code")
	riskNoVerification             = message.Declare("risk.no-verification", "there is no pause and no manual acceptance before the old code is replaced")
	riskMinimumWeight              = message.Declare("risk.minimum-weight", "if there are callers without the SDK that use only instance weights, they send up to %s of their calls to %s while it is open with a share of 0, because the lowest weight is 1 out of 100")
	riskRoundedWeights             = message.Declare("risk.rounded-weights", "weights are rounded to whole numbers up to 100, so callers without the SDK send a different share: %s")
	riskRoundedWeightAtStep        = message.Declare("risk.rounded-weight-at-step", "%s instead of %s at step \"share blue=%d green=%d\"")
	riskStartBelowWeights          = message.Declare("risk.start-below-weights", "the ramp begins with 1 in %d requests, but callers without the SDK and proxies that follow instance weights send at least 1 in 101")
	riskStartWithKey               = message.Declare("risk.start-with-key", "the key %s selects the users, so the ramp begins with 1 in %d users: they may send no requests, or very many")
	riskManyWeightChanges          = message.Declare("risk.many-weight-changes", "the weights change %d times: callers without the SDK reconnect after each change")
	riskRulesKeepOldCode           = message.Declare("risk.rules-keep-old-code", "entry rules keep users on %s during the ramp, so they meet the new code all at once: %s")
	riskNoWindow                   = message.Declare("risk.no-window", "no time window opens within eight days: no step can begin")
	riskWindowTooShort             = message.Declare("risk.window-too-short", "the release takes at least %s and up to %s, but the time window closes after %s: the remaining steps would wait for the next window")
	riskHealthOff                  = message.Declare("risk.health-off", "the health gate is off: new code that fails or is slow gets all traffic")
	riskToleranceForUnknownService = message.Declare("risk.unknown-tolerance-service", "the health gate has a tolerance for %s, which is not in the channel")
	riskTooLittleTraffic           = message.Declare("risk.too-little-traffic", "the reported traffic is too low for the health gate to detect a fault before the new code has all requests")
	riskTooLittleServiceTraffic    = message.Declare("risk.too-little-service-traffic", "the reported traffic is too low for the health gate to detect a fault in %s before the new code has all requests")
	riskInconsistentSubscription   = message.Declare("risk.uneven-topic", "%s: %d of %d processes in group %s do not subscribe to topic %s, but are assigned some of its queues: messages in these queues are delayed until those processes stop")
)

// Remedies for risks.
var (
	remedyWaitOrReplace    = message.Declare("remedy.wait-or-replace", "use apply --wait 1h, or apply --replace if that release is aborted, paused or has no runner")
	remedyPauseForBacklog  = message.Declare("remedy.pause-for-backlog", "if bluegreen mq status shows a backlog, pause before the ramp until the old code has consumed it")
	remedyRemoveRules      = message.Declare("remedy.remove-rules", "remove the rules that are left from an earlier release; bluegreen gray get %s shows them")
	remedyLongerHold       = message.Declare("remedy.longer-hold", "set the plan's field hold to at least this delay")
	remedyAddRamp          = message.Declare("remedy.add-ramp", "remove steps: [] for the default ramp")
	remedyAddHold          = message.Declare("remedy.add-hold", "set hold: auto, or manual: true")
	remedyAddSDK           = message.Declare("remedy.add-sdk", "add the SDK to these callers, or see WithFullWeight in docs/registry.md")
	remedySDKAtEntry       = message.Declare("remedy.sdk-at-entry", "let a gateway with the SDK decide the colours")
	remedyHigherStartRate  = message.Declare("remedy.higher-start-rate", "increase ramp.startRate if there are few users")
	remedyFewerSteps       = message.Declare("remedy.fewer-steps", "use fewer steps")
	remedyBeginEarlier     = message.Declare("remedy.begin-earlier", "start the release earlier, or shorten the hold times of its steps")
	remedyEnableHealth     = message.Declare("remedy.enable-health", "remove \"off: true\" from the health gate")
	remedyCheckServiceName = message.Declare("remedy.check-service-name", "check the service name; the tolerance is correct if requests enter at that service")
	remedyMoreTraffic      = message.Declare("remedy.more-traffic", "use larger steps, longer hold times or test traffic")
)

// Texts of [Forecast.Detects].
var (
	detectionTextOneService   = message.Declare("detects.one-service", "the ramp probably stops new code that fails %s")
	detectionTextTwoServices  = message.Declare("detects.two-services", "the ramp probably stops new code that fails %s, or %s")
	detectionTextLongestHolds = message.Declare("detects.longest-holds", "%s, if each hold lasts as long as it may")
	detectionTextFailureRate  = message.Declare("detects.failure-rate", "%g %% in %s (%s requests per second)")
)

// Conditions for the end of a step.
var (
	textUntilConverged          = message.Declare("until.converged", "all processes have applied the rules")
	textUntilNoRequestsInFlight = message.Declare("until.nothing-in-flight", "nothing is in flight for %s")
	textUntilMessagesArrived    = message.Declare("until.messages-arrived", "in-flight messages have had %s to arrive")
	textUntilQuietPeriod        = message.Declare("until.quiet", "no request starts for %s")
	textUntilDefaultQuietPeriod = message.Declare("until.quiet-if-unreported", "no request starts for %s, if some callers do not report")
	textUntilReloaded           = message.Declare("until.reloaded", "all readers have reloaded the configuration")
	textUntilRestarted          = message.Declare("until.restarted", "all processes have restarted")
	textUntilWarmedUp           = message.Declare("until.warm", "all processes have restarted and have run for %s")
	textUntilDeployed           = message.Declare("until.deployed", "an operator has deployed %s")
	textUntilAccepted           = message.Declare("until.accepted", "an operator accepts %s")
)
