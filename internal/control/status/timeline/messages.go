package timeline

import (
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// States.
var (
	stateAbandoned   = message.Declare("timeline.state.abandoned", "abandoned")
	stateRollingBack = message.Declare("timeline.state.rolling-back", "being rolled back")
	stateInRollback  = message.Declare("timeline.state.in-rollback", "%s in its rollback")

	stateTexts = map[record.Status]message.Format{
		record.Running:   message.Declare("timeline.state.running", "running"),
		record.Holding:   message.Declare("timeline.state.holding", "holding"),
		record.Waiting:   message.Declare("timeline.state.waiting", "waiting"),
		record.Paused:    message.Declare("timeline.state.paused", "paused"),
		record.Failed:    message.Declare("timeline.state.failed", "failed"),
		record.Aborting:  message.Declare("timeline.state.aborting", "aborting"),
		record.Aborted:   message.Declare("timeline.state.aborted", "aborted"),
		record.Completed: message.Declare("timeline.state.completed", "completed"),
		record.GivenUp:   message.Declare("timeline.state.rolled-back", "rolled back"),
	}
)

// What the colours run, and their traffic.
var (
	newCode            = message.Declare("timeline.new-code", "the new code")
	oldCode            = message.Declare("timeline.old-code", "the old code")
	newConfig          = message.Declare("timeline.new-config", "the new configuration")
	oldConfig          = message.Declare("timeline.old-config", "the old configuration")
	trafficDrained     = message.Declare("timeline.traffic.drained", "%s is drained")
	trafficNoProcess   = message.Declare("timeline.traffic.no-process", "%s has no process that reports")
	trafficUncertified = message.Declare("timeline.traffic.uncertified", "%s is disabled, but may still have work")
	trafficNewCode     = message.Declare("timeline.traffic.new", "%s has %s on the new code")
	trafficOldCode     = message.Declare("timeline.traffic.old", "%s has %s on the old code")
)

// Titles of steps.
var (
	titleActivate     = message.Declare("timeline.step.activate", "keep each request on one colour")
	titleBaseline     = message.Declare("timeline.step.baseline", "baseline: measure how users fare before the release")
	titleShare        = message.Declare("timeline.step.share", "give blue %s and green %s")
	titleDrain        = message.Declare("timeline.step.drain", "drain %s")
	titleWithdraw     = message.Declare("timeline.step.withdraw", "drain %s at once")
	titleDeploy       = message.Declare("timeline.step.deploy", "deploy %s to %s")
	titleDeployByHand = message.Declare("timeline.step.deploy-by-hand", "deploy to %s by hand")
	titleOpen         = message.Declare("timeline.step.open", "register %s, without traffic")
	titlePromote      = message.Declare("timeline.step.promote", "let %s take all kinds of messages and jobs")
	titleAccept       = message.Declare("timeline.step.accept", "accept %s")
	titleCheckGates   = message.Declare("timeline.step.check-gates", "check the gates for %s")
	titleFullLoad     = message.Declare("timeline.step.full-load", "full load: watch %s with all requests")
	titleLastWatch    = message.Declare("timeline.step.last-watch", "last watch: both colours have 50%%")
	titleFinish       = message.Declare("timeline.step.finish", "end the release")
	titleAbort        = message.Declare("timeline.step.abort", "abort: all requests return to %s")
	titleWitness      = message.Declare("timeline.step.witness", "witness, to find the cause of harm: %s")
	titleExperiment   = message.Declare("timeline.step.experiment", "after a finding: %s gets %s")

	approachTitles = map[response.EventKind]message.Format{
		response.LoadTest:    message.Declare("timeline.step.load-test", "load test: %s gets %s"),
		response.RampStart:   message.Declare("timeline.step.ramp-start", "first requests: %s gets %s"),
		response.SecondStart: message.Declare("timeline.step.second-start", "trial of the second colour: %s gets %s"),
		response.ReturnStart: message.Declare("timeline.step.return-start", "trial with the old code: %s gets %s"),
	}
)

// What a step waits for.
var (
	untilConverged      = message.Declare("timeline.until.converged", "all processes follow the rules")
	untilDrained        = message.Declare("timeline.until.drained", "no work is left on %s")
	untilDeployed       = message.Declare("timeline.until.deployed", "the deployment has reached all %s processes, at most %s")
	untilWitnessRuns    = message.Declare("timeline.until.witness", "the old code runs on %s, at most %s after the deployment has returned")
	untilWaitEnds       = message.Declare("timeline.until.wait", "the end of the %s")
	untilWindow         = message.Declare("timeline.until.window", "a time window of the plan opens; see caps.windows")
	untilHeld           = message.Declare("timeline.until.held", "the hold of %s is over")
	untilEnoughRequests = message.Declare("timeline.until.enough-requests", "the gate has compared enough requests, at most %s")
	untilGatesPass      = message.Declare("timeline.until.gates", "the gates have passed on the newest requests")
	untilSuspicionEnds  = message.Declare("timeline.until.suspicion", "the gate has proved or dropped its suspicion of %s")
	untilCompared       = message.Declare("timeline.until.compared", "the gate has compared the colours at this share")
	untilUnblocked      = message.Declare("timeline.until.unblocked", "nothing blocks the step; the first blocker: %s")
	untilRecovered      = message.Declare("timeline.until.recovered", "users have recovered")
	untilRushEnds       = message.Declare("timeline.until.rush", "the traffic has fallen")
)

// SilentRunner is the wait of a release whose runner has missed two heartbeats. It replaces all other waits.
var SilentRunner = message.Declare("timeline.until.runner", "the runner reports again; it has been silent for %s, and may be dead")

// How users fare.
var (
	usersFigures          = message.Declare("timeline.users.figures", "%d of %d recent requests failed")
	usersFiguresAndBefore = message.Declare("timeline.users.before", "%s, %d of %d before")
	usersAsBefore         = message.Declare("timeline.users.as-before", "as before the release: %s")
	usersWorse            = message.Declare("timeline.users.worse", "worse than before the release: %s")
	usersOfBystander      = message.Declare("timeline.users.bystander", "worse than before the release, but only through a service that has nothing to do with it: %s")
	usersAlsoBystander    = message.Declare("timeline.users.also-bystander", "a service that has nothing to do with the release has trouble too: %s")
	usersPastBystanders   = message.Declare("timeline.users.past-bystanders", "services that have nothing to do with the release have had trouble: %s")
	usersUndecided        = message.Declare("timeline.users.undecided", "no finding so far: %s")
	usersInDoubt          = message.Declare("timeline.users.in-doubt", "possibly worse: %s")
	usersWithFinding      = message.Declare("timeline.users.finding", "possibly worse, because the gate suspects %s: %s")
	usersIncomplete       = message.Declare("timeline.users.incomplete", "unknown, because some processes are faulty or unreadable: %s")
	usersWithoutBaseline  = message.Declare("timeline.users.no-baseline", "%s; there is no baseline to compare with")
	usersUnproven         = message.Declare("timeline.users.unproven", "possibly worse, because the last watch has not yet shown that the harm has ended: %s")
	usersUnwatched        = message.Declare("timeline.users.unwatched", "no gate watches any more")
	usersUnknown          = message.Declare("timeline.users.unknown", "unknown: too few recent requests were reported")
	usersRecovered        = message.Declare("timeline.users.recovered", "%s; now %s")
	usersCountedUntil     = message.Declare("timeline.users.counted-until", "%s, counted until %s")
	usersWithGap          = message.Declare("timeline.users.gap", "%s, without some that no runner has counted")
)

var verdictByReports = message.Declare("timeline.verdict.by-reports", "judged from the reports, because no runner has a fresh verdict")

// Reasons for the next action.
var (
	nextRun              = message.Declare("timeline.next.run", "no process runs the release; this one continues and watches it")
	nextThenRun          = message.Declare("timeline.next.then-run", "no process runs the release, so follow it with: bluegreen run %s")
	nextAfterAbort       = message.Declare("timeline.next.aborted", "only half of the processes serve; a rollback brings %s back with the old code")
	nextAfterFailedTrial = message.Declare("timeline.next.failed-trial", "repair or restart the processes of %s first; this command then gives them few requests again")
	nextInBlockedAbort   = message.Declare("timeline.next.blocked-abort", "the abort is blocked, and continues if you remove the cause; a rollback deploys the old code where a changed service lacks it, and the new code serves meanwhile")
	nextResume           = message.Declare("timeline.next.resume", "the release stays at this share until you resume it")
	nextDeployByHand     = message.Declare("timeline.next.deploy", "first deploy %s to %s yourself")
	nextConfirm          = message.Declare("timeline.next.confirm", "the plan asks you to check the services first")
	nextInDoubt          = message.Declare("timeline.next.unclear", "do not promote yet: users may be suffering, and the gate has not found the cause; if you know that the new code is bad, use abort")
	nextAwaitOutside     = message.Declare("timeline.next.await-outside", "do not promote yet: the old code suffers too, so find and mend the cause outside the release")
	nextAfterFinding     = message.Declare("timeline.next.finding", "the gate could not clear the new code; use promote only if you expect this finding")
	nextAfterNoAnswer    = message.Declare("timeline.next.no-answer", "the gate could not clear the new code; if you expect this finding, use retry, and promote when the gate asks again")
	nextMendOutside      = message.Declare("timeline.next.outside", "first mend the cause; the old code suffers too, so a rollback would not help")
	nextWithoutMigration = message.Declare("timeline.next.unmigrated", "first remove the obstacle to the migration, or check that the old consumer can handle the messages of the new code")
	nextAddCapacity      = message.Declare("timeline.next.capacity", "first add capacity, or wait for less traffic")
	nextAfterHarm        = message.Declare("timeline.next.harm", "users suffer, and the release may be the cause")
	nextContinueRollback = message.Declare("timeline.next.rollback", "first remove the cause; the rollback continues with the failed step")
	nextAfterOverride    = message.Declare("timeline.next.override", "the step can now pass without the overridden gate")
	nextAfterLateAbort   = message.Declare("timeline.next.late-abort", "the abort came too late, so the old code must be deployed again")
	nextAfterLateGate    = message.Declare("timeline.next.late-gate", "a gate has failed, and no colour has the old code any more")
	nextAfterLostRuns    = message.Declare("timeline.next.lost-runs", "nothing was deployed, so this only ends the release; mend the job in an ordinary deployment before the next one")
	nextAfterLoadTest    = message.Declare("timeline.next.load-test", "nothing was deployed, so this only ends the release; add capacity before the next one")
	nextMendHosts        = message.Declare("timeline.next.hosts", "first mend the hosts of %s; the same code works on the other colour")
	nextCheckBystander   = message.Declare("timeline.next.bystander", "not yet: an unchanged service has trouble on one colour; mend it first, or roll back if the new code has spoiled its data")
	nextMendProcesses    = message.Declare("timeline.next.processes", "first restart or mend the processes of %s; the same code works on the other colour")
	nextWithoutOldCode   = message.Declare("timeline.next.old-code-fails", "first mend the cause, or release a fix with apply --replace; the old code has just failed, so a rollback may add to the harm")
	nextFindCauseOfPods  = message.Declare("timeline.next.find-cause-of-pods", "%s has just failed at the same step as before; find and remove the cause first")
	nextFindCause        = message.Declare("timeline.next.find-cause", "%s has just failed at the same step as before; find and remove the cause first, or deploy with a corrected plan and apply --replace")
	nextRetry            = message.Declare("timeline.next.retry", "first remove the cause; the release continues with the failed step")
)

// The last chance to abort, before and after the last confirmation.
var (
	lastChanceAtPromote = message.Declare("timeline.last-chance.promote", "last chance to abort: after the next promote, the old code will be replaced")
	lastChanceByHand    = message.Declare("timeline.last-chance.by-hand", "last chance to abort: it ends when you deploy to %s")
	lastChanceUnasked   = message.Declare("timeline.last-chance.unasked", "last chance to abort: the old code will be replaced without another question, unless a gate objects")
)

// Events.
var (
	actorGate           = message.Declare("timeline.actor.gate", "gate")
	actorRunner         = message.Declare("timeline.actor.runner", "runner")
	eventActivated      = message.Declare("timeline.event.activated", "each request now stays on one colour")
	eventShare          = message.Declare("timeline.event.share", "blue has %s of the requests, green %s")
	eventPromoted       = message.Declare("timeline.event.promoted", "%s now takes all kinds of messages and jobs")
	eventDeployed       = message.Declare("timeline.event.deployed", "%s runs %s")
	eventOpened         = message.Declare("timeline.event.opened", "%s is registered, without traffic")
	eventAwaitsOperator = message.Declare("timeline.event.awaits-operator", "waits for an operator to %s")
	eventFinished       = message.Declare("timeline.event.finished", "both colours serve with %s")
	eventHeld           = message.Declare("timeline.event.held", "the hold is over")
	eventShift          = message.Declare("timeline.event.shift", "gives %s %s")
	eventFailed         = message.Declare("timeline.event.failed", "has failed to %s")
	eventStop           = message.Declare("timeline.event.stop", "stops the release")
	eventAsk            = message.Declare("timeline.event.ask", "needs a decision")
	eventWitness        = message.Declare("timeline.event.witness", "looks for the cause of harm")
	eventDismiss        = message.Declare("timeline.event.dismiss", "ends the witness")
	eventDeploysAgain   = message.Declare("timeline.event.deploys-again", "repeats the deployment of %s")
	eventYields         = message.Declare("timeline.event.yields", "stops, so that it does not undo the change of an operator")
	eventHarm           = message.Declare("timeline.event.harm", "users fare %s")
	eventExtend         = message.Declare("timeline.event.extend", "keeps watching")
	eventRecovered      = message.Declare("timeline.event.recovered", "users fare as before the release again")
	eventOwnRollback    = message.Declare("timeline.event.own-rollback", "rolls back: %s gets the old code again")
	eventAborted        = message.Declare("timeline.event.aborted", "%s has all requests, with %s")
	eventUsersAreBack   = message.Declare("timeline.event.users-back", "all users have %s again: %s has all requests, and %s is drained")
	eventAbortBlocked   = message.Declare("timeline.event.abort-blocked", "cannot complete the abort")
	eventAbortTooLate   = message.Declare("timeline.event.abort-too-late", "cannot abort any more")
	eventEndsHold       = message.Declare("timeline.event.ends-hold", "ends the hold of this step: %s")
	eventEndsWait       = message.Declare("timeline.event.ends-wait", "ends the wait of this step: %s")
	eventAccepts        = message.Declare("timeline.event.accepts", "accepts the finding of the gate, and lets the release continue")
	eventReroute        = message.Declare("timeline.event.reroute", "changes the steps of the rollback")

	commandTexts = map[record.Input]message.Format{
		record.Begin:    message.Declare("timeline.event.begin", "begins the release"),
		record.Continue: message.Declare("timeline.event.promote", "lets the release continue"),
		record.Pause:    message.Declare("timeline.event.pause", "pauses the release"),
		record.Resume:   message.Declare("timeline.event.resume", "resumes the release"),
		record.Retry:    message.Declare("timeline.event.retry", "tries again"),
		record.Abort:    message.Declare("timeline.event.abort", "aborts the release"),
		record.GiveUp:   message.Declare("timeline.event.give-up", "gives the release up"),
		record.Rollback: message.Declare("timeline.event.rollback", "rolls the release back"),
		record.Override: message.Declare("timeline.event.override", "skips a gate in this step"),
		record.Replace:  message.Declare("timeline.event.replace", "replaces the release"),
		record.Abandon:  message.Declare("timeline.event.abandon", "abandons the release"),
	}
)
