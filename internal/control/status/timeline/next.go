package timeline

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// WithRunner returns a copy of the timeline of rec, with the advice for a release that has a runner.
func (t *Timeline) WithRunner(rec *record.Record) *Timeline {
	out := *t
	out.Next = nextAction(rec, t.Users, false)
	return &out
}

// nextAction returns what an operator should do, or the zero Action. It reads nothing but the record and how users fare,
// so that all displays agree. docs/emergency.md has the same table.
func nextAction(rec *record.Record, users Users, isUnattended bool) Action {
	next := nextWithThisVersion(rec, users, isUnattended)
	if next.Command != "" && next.Command != string(record.Rollback) && rec.CheckMayRun() != nil {
		next.Reason = message.Join(next.Reason, rec.NeededVersion())
	}
	return next
}

// nextWithThisVersion is [nextAction] for a program that knows the whole plan.
func nextWithThisVersion(rec *record.Record, users Users, isUnattended bool) Action {
	next := nextAtStop(rec, users)
	needsRunner := isUnattended && !rec.State.Over() && rec.ParsedPlan().Deploy.Controller == nil
	switch {
	case needsRunner && (next.Command == "" || next.Command == commandGet && rec.State.Status == record.Waiting):
		return Action{Command: "run", Reason: nextRun.New()}
	case !needsRunner, next.Command == string(record.Rollback), next.Command == commandGet: // a rollback is a runner, and get needs none
		return next
	}
	next.Reason = message.Join(next.Reason, nextThenRun.New(rec.Channel))
	return next
}

func action(in record.Input, reason message.Format, args ...any) Action {
	return Action{Command: string(in), Reason: reason.New(args...)}
}

func nextAtStop(rec *record.Record, users Users) Action {
	state := rec.State
	last := rec.LastChange()
	switch {
	case state.Status == record.Aborted:
		return action(record.Rollback, nextAfterAbort, message.Color(rec.First()))
	case record.IsBlockedAbort(last) && !state.SkipsDelays():
		return action(record.Rollback, nextInBlockedAbort)
	case state.Status == record.Paused:
		return action(record.Resume, nextResume)
	case state.Status == record.Waiting:
		return nextInWait(rec, users)
	case state.Status == record.Failed:
		return withoutRepetition(rec, nextAfterFailure(rec, last))
	}
	return Action{}
}

func nextInWait(rec *record.Record, users Users) Action {
	if rec.State.IsRollback() {
		return nextInPlan(rec)
	}
	if rec.Watch().Mode() == response.Avoiding {
		return action(record.Continue, nextCheckBystander)
	}
	if !rec.State.IsAsking {
		return nextWithoutQuestion(rec, users)
	}
	return nextAfterQuestion(rec, record.Continue)
}

// nextAfterQuestion returns the action for the cause in a question. forward is the input that continues the release.
func nextAfterQuestion(rec *record.Record, forward record.Input) Action {
	switch cause := rec.EventOfReason().Cause; {
	case cause == response.Code && forward == record.Retry:
		return rollbackOr(forward, rec, nextAfterNoAnswer)
	case cause == response.Code:
		return rollbackOr(forward, rec, nextAfterFinding)
	case cause == response.Unmigrated:
		return action(forward, nextWithoutMigration)
	case cause == response.Load:
		return action(forward, nextAddCapacity)
	case cause == response.Processes && rec.Watch().Harm.IsZero():
		return action(forward, nextMendProcesses, message.Color(rec.SparedColor()))
	}
	return rollbackOr(forward, rec, nextAfterHarm)
}

// nextWithoutQuestion returns the action in a wait of the plan. The gate still compares and aborts there, so the
// advice never blames the code itself.
func nextWithoutQuestion(rec *record.Record, users Users) Action {
	watch := rec.Watch()
	cause, _ := rec.ReasonAgainstRollback()
	seeksCause := watch.Mode().SuspendsStep() && watch.Experiment().Suspect != response.Bystander
	switch {
	case rec.WatchPhase() < response.Ramp: // no new code is watched
	case users.State == Worse && cause == response.Outside:
		return Action{Command: commandGet, Reason: nextAwaitOutside.New()}
	case users.Suffer(), seeksCause:
		return Action{Command: commandGet, Reason: nextInDoubt.New()}
	}
	return nextInPlan(rec)
}

func nextInPlan(rec *record.Record) Action {
	step := rec.Step()
	if step.Kind == plan.Person && step.Phase != plan.Verifying {
		return action(record.Continue, nextDeployByHand, payload(rec.ParsedPlan(), step.Phase == plan.Restoring), message.Color(step.Color))
	}
	return action(record.Continue, nextConfirm)
}

// rollbackOr advises a rollback, or another input if the old code has just done no better than the new code.
func rollbackOr(other record.Input, rec *record.Record, reason message.Format) Action {
	switch cause, _ := rec.ReasonAgainstRollback(); {
	case cause == response.OldCode:
		return action(other, nextWithoutOldCode)
	case cause == response.Outside && reason == nextAfterHarm:
		return action(other, nextMendOutside)
	}
	return action(record.Rollback, reason)
}

func nextAfterFailure(rec *record.Record, last record.Change) Action {
	watch := rec.Watch()
	switch {
	case rec.HasFailedTrial():
		return action(record.Retry, nextAfterFailedTrial, message.Color(rec.First()))
	case rec.State.IsRollback():
		return action(record.Rollback, nextContinueRollback)
	case last.Input == record.Override:
		return action(record.Retry, nextAfterOverride)
	case rec.EventOfReason().Kind == response.Unanswered:
		return nextAfterQuestion(rec, record.Retry)
	case last.Input == record.AbortTooLate:
		return action(record.Rollback, nextAfterLateAbort)
	case last.Event.Cause == response.ClosedGate:
		return action(record.Rollback, nextAfterLostRuns)
	case rec.Step().Phase == plan.Draining && watch.Mode() == response.Stopping:
		return action(record.Rollback, nextAfterLoadTest)
	case !watch.Harm.IsZero() && rec.State.Deployed:
		return rollbackOr(record.Retry, rec, nextAfterHarm)
	case watch.Mode() == response.Stopping && rec.HasRejectedSecondColor():
		return action(record.Retry, nextMendHosts, message.Color(rec.First().Other()))
	case last.Input == record.GateBad && rec.HasPassedVerification():
		return rollbackOr(record.Retry, rec, nextAfterLateGate)
	}
	return action(record.Retry, nextRetry)
}

// commandGet shows how users fare, and the processes of a channel. It is the advice while each input would be premature.
const commandGet = "get"

// withoutRepetition replaces the advice to repeat a command that has just run into the same failure.
func withoutRepetition(rec *record.Record, next Action) Action {
	switch repeated := rec.RepeatedFailure(); {
	case next.Command != string(repeated):
		return next
	case rec.ParsedPlan().Deploy.Controller != nil:
		return Action{Command: commandGet, Reason: nextFindCauseOfPods.New(repeated)}
	default:
		return Action{Command: commandGet, Reason: nextFindCause.New(repeated)}
	}
}

// lastChance returns the warning that the old code is about to be replaced, or zero.
func lastChance(rec *record.Record) message.Message {
	if !rec.IsLastChanceToAbort() {
		return message.Message{}
	}
	return describeLastChance(rec.ParsedPlan(), rec.Step().Manual || rec.State.IsAsking)
}

func describeLastChance(p *plan.Plan, awaitsPromote bool) message.Message {
	switch {
	case p.Deploy.Manual:
		return lastChanceByHand.New(message.Color(p.First.Other()))
	case awaitsPromote:
		return lastChanceAtPromote.New()
	}
	return lastChanceUnasked.New()
}

// Advice returns the next action as a text, and the further commands that a text offers. An abort has two ways on: the
// next action, and a fix. After the release has rolled back by itself, only the fix is left.
func (t *Timeline) Advice(channel string) (text string, others []string) {
	if text = t.Next.Text(channel); t.fixCommand == "" {
		return text, t.Others
	}
	return strings.TrimPrefix(text+"; to release a fix: "+t.fixCommand, "; "), nil
}

// NamePlanFile puts the name of the plan's file into the advice.
func (t *Timeline) NamePlanFile(name string) {
	t.fixCommand = strings.Replace(t.fixCommand, " FILE", " "+message.ShellWord(name), 1)
}

// fixCommand returns the command that releases a fix after an abort, or "". A controller needs no command.
func fixCommand(rec *record.Record) string {
	switch deploy := rec.ParsedPlan().Deploy; {
	case rec.State.Over() && rec.HasOwnRollback():
		return "bluegreen apply FILE " + rec.FixFlags()
	case rec.State.Status != record.Aborted || deploy.Controller != nil:
		return ""
	case len(deploy.Versions) > 0:
		return "bluegreen apply --replace FILE " + rec.FixFlags()
	}
	return "bluegreen apply --replace FILE"
}
