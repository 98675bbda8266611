package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Events returns the changes after a revision in plain words, without those that change nothing for users.
func Events(rec *record.Record, after int64) (all []Event) {
	p := rec.ParsedPlan()
	r := reader{account: &account{plan: p, rec: rec}}
	for _, c := range rec.Log {
		if c.Revision > after || after == 0 {
			if e := r.event(c); !e.Text.IsZero() {
				all = append(all, e)
			}
			if !c.Skipped.IsZero() {
				e := newEvent(c.At, Runner, c.Skipped.Message)
				e.Revision = c.Revision
				all = append(all, e)
			}
			if c.IsLastChanceToAbort && !r.previous.IsLastChanceToAbort {
				e := newEvent(c.At, Runner, r.lastChance())
				e.Revision = c.Revision
				all = append(all, e)
			}
		}
		r.pass(c)
	}
	return all
}

// history returns all events, with the harm and the suspicions that people were told of.
func history(rec *record.Record) []Event {
	all := Events(rec, 0)
	insert := func(e Event) {
		next := len(all)
		for next > 0 && all[next-1].At.After(e.At) {
			next--
		}
		all = slices.Insert(all, next, e)
	}
	for _, incident := range rec.Watch().Told.Incidents {
		e := newEvent(incident.At, Gate, eventHarm.New(incident.Harm.Message))
		e.Users = Worse
		insert(e)
	}
	for _, s := range rec.Facts.Suspicions {
		insert(suspicionEvent(s))
	}
	return all
}

// reader reads a log from its beginning.
type reader struct {
	account *account

	previous  record.Change
	isBack    bool // deployments restore the old code
	isWitness bool
	isAsking  bool
	// hasOpenedOldCode means that a rollback has opened the colour to which it has deployed the old code.
	hasOpenedOldCode bool
}

func (r *reader) pass(c record.Change) {
	endsWitness := c.Input == record.Fail || c.Input == record.Done && plan.Kind(c.Event.Kind) == plan.Open
	startsAgain := c.Input == record.Retry && r.previous.Status == record.Aborted
	r.isWitness = c.Input == record.Witness || r.isWitness && !endsWitness
	r.isBack = c.Input == record.GiveUp || c.IsRollback || r.isBack && !startsAgain
	r.isAsking = c.Input == record.Ask || r.isAsking && c.Status == record.Waiting
	if kind := plan.Kind(c.Event.Kind); c.Input == record.Done && kind != plan.Withdraw {
		r.hasOpenedOldCode = c.IsRollback && kind == plan.Open
	}
	r.previous = c
}

// lastChance returns the warning with which the last chance to abort begins: at the last manual step, if there is one.
func (r *reader) lastChance() message.Message {
	steps := r.account.plan.Steps()
	steps = steps[:slices.IndexFunc(steps, plan.Step.IsLastToAbort)]
	return describeLastChance(r.account.plan, slices.ContainsFunc(steps, func(s plan.Step) bool { return s.Manual }))
}

// step returns the step in which a change was made.
func (r *reader) step(c record.Change) (step plan.Step, isKnown bool) {
	step = plan.Step{Kind: plan.Kind(c.Event.Kind), Color: c.Event.Color, Share: c.Event.Share}
	accept := plan.Step{Kind: plan.Person, Color: step.Color, Phase: plan.Verifying}
	if c.Step == accept.String() { // a deployment by hand has the same kind
		step = accept
	}
	if step.Kind == plan.DeployTo && (r.isBack || r.isWitness) {
		step.Phase = plan.Restoring
	}
	return step, step.Kind != ""
}

func (r *reader) event(c record.Change) Event {
	actor, text, detail := r.describe(c)
	e := newEvent(c.At, actor, text)
	e.Revision = c.Revision
	e.Detail = cmp.Or(c.Event.Reason, detail)
	if actor == Person {
		e.By = message.Text(c.By)
	}
	return e
}

// GateEvent returns an event of the gate that no record stores.
func GateEvent(at time.Time, text message.Message) Event {
	return newEvent(at, Gate, text)
}

func newEvent(at time.Time, actor Actor, text message.Message) Event {
	e := Event{At: at, Actor: actor, By: actorRunner.New(), Text: text}
	if actor == Gate {
		e.By = actorGate.New()
	}
	return e
}

func (r *reader) describe(c record.Change) (actor Actor, text, detail message.Message) {
	if c.Event.Kind == response.Dismissed {
		return Gate, eventDismiss.New(), c.Why
	}
	if c.Event.Kind == response.Unanswered {
		return Runner, eventStop.New(), c.Why
	}
	switch c.Input {
	case record.Done:
		return Runner, r.describeResult(c), message.Message{}
	case record.Elapsed:
		if c.Health.IsZero() {
			return Runner, eventHeld.New(), message.Message{}
		}
		return Gate, eventHeld.New(), c.Health
	case record.Shift:
		return describeShift(c)
	case record.Fail:
		return Runner, r.describeFailure(c), c.Why
	case record.AbortTooLate:
		return Runner, eventAbortTooLate.New(), c.Why
	case record.GateBad:
		if c.Status == record.Failed {
			return Gate, eventStop.New(), c.Why
		}
		return Gate, commandTexts[record.Abort].New(), c.Why
	case record.Ask:
		return Gate, eventAsk.New(), c.Why
	case record.Continue:
		return Person, r.describePromote(c), c.Why
	case record.Witness:
		return Gate, eventWitness.New(), c.Why
	case record.Suspend:
		return Runner, c.Why, message.Message{}
	case record.Rollback:
		if c.IsOwnRollback() {
			return Runner, eventOwnRollback.New(message.Color(r.account.plan.First)), c.Why
		}
		if r.previous.IsRollback && r.previous.Status == record.Aborting {
			return Runner, eventReroute.New(), c.Why
		}
	}
	if command, isKnown := commandTexts[c.Input]; isKnown {
		return Person, command.New(), c.Why
	}
	return Runner, message.Text(string(c.Input) + ": " + c.Step), c.Why // from a later version
}

// describePromote says what an operator has ended.
func (r *reader) describePromote(c record.Change) message.Message {
	switch step, isKnown := r.step(c); {
	case r.isAsking:
		return eventAccepts.New()
	case !isKnown:
		return commandTexts[record.Continue].New()
	case r.previous.Status == record.Holding:
		return eventEndsHold.New(r.account.title(step))
	default:
		return eventEndsWait.New(r.account.title(step))
	}
}

func describeShift(c record.Change) (actor Actor, text, detail message.Message) {
	e := c.Event
	_, isPlanned := approachTitles[e.Kind]
	switch {
	case plan.Kind(e.Kind) == plan.DeployTo && !c.Why.IsZero():
		return Runner, eventDeploysAgain.New(message.Color(e.Color)), c.Why
	case e.Kind == response.Stopped:
		return Gate, eventStop.New(), c.Why
	case e.Kind == response.Extended:
		return Gate, eventExtend.New(), c.Why
	case !e.Kind.HasShare():
		return Gate, c.Why, message.Message{}
	case !isPlanned:
		return Gate, eventShift.New(message.Color(e.Color), ramp.Percent(e.Share, e.Color)), c.Why
	case e.Reason.IsZero():
		return Runner, shiftTitle(e), message.Message{}
	}
	return Gate, shiftTitle(e), message.Message{}
}

func (r *reader) describeFailure(c record.Change) message.Message {
	if record.IsBlockedAbort(c) {
		return eventAbortBlocked.New()
	}
	if c.Event.Cause == response.Operator {
		return eventYields.New()
	}
	if step, isKnown := r.step(c); isKnown {
		return eventFailed.New(r.account.title(step))
	}
	return eventFailed.New(c.Step)
}

// describeResult says what is true after the operation of a step.
func (r *reader) describeResult(c record.Change) message.Message {
	p := r.account.plan
	step, isKnown := r.step(c)
	color := message.Color(step.Color)
	switch {
	case r.previous.Status == record.Aborting:
		return eventAborted.New(message.Color(p.First.Other()), payload(p, true))
	case !isKnown:
		return message.Text(c.Step)
	case step.Kind == plan.Withdraw && r.hasOpenedOldCode:
		return eventUsersAreBack.New(payload(p, true), message.Color(step.Color.Other()), color)
	case step.Kind == plan.Person && c.Status == record.Running:
		return message.Message{}
	}
	switch step.Kind {
	case plan.Activate:
		return eventActivated.New()
	case plan.Share:
		return eventShare.New(ramp.Percent(step.Share, sdk.Blue), ramp.Percent(step.Share, sdk.Green))
	case plan.Promote:
		return eventPromoted.New(color)
	case plan.Close, plan.Withdraw:
		return trafficDrained.New(color)
	case plan.DeployTo:
		return eventDeployed.New(color, payload(p, step.Phase == plan.Restoring))
	case plan.Open:
		return eventOpened.New(color)
	case plan.Person:
		if c.Status == record.Holding {
			return titleFullLoad.New(color)
		}
		return eventAwaitsOperator.New(r.account.title(step))
	}
	return eventFinished.New(payload(p, c.Status == record.GivenUp))
}

// Narrator finds the events that no record stores: the start of an added watch, harm, and its end. The zero value is ready.
type Narrator struct {
	lastWatch message.Message
	isHarmed  bool
	starts    startWatch
}

// Observe returns the events of one snapshot. watch has its measurements, and harm is the text that the response tells.
func (n *Narrator) Observe(rec *record.Record, watch monitor.State, moment response.Moment, harm string, now time.Time) (all []Event) {
	phase := rec.WatchPhase()
	if phase == response.Unwatched {
		*n = Narrator{starts: n.starts}
		return nil
	}
	pace := watch.Pace(rec.ParsedPlan())
	waitsBefore := moment == response.Before && pace.Before(rec.Step()) > 0 && phase != response.FirstDeployment && !watch.HasBegunApproach()
	waitsAfter := moment == response.After && pace.After(rec.Step()) > 0
	if watch.Mode() == response.Following && (waitsBefore || waitsAfter) {
		if title := watchTitle(rec.Step(), moment); title != n.lastWatch {
			n.lastWatch = title
			all = append(all, newEvent(now, Runner, title))
		}
	}
	tell := func(users Welfare, text message.Message) {
		e := newEvent(now, Gate, text)
		e.Users = users
		all = append(all, e)
	}
	if harm != "" {
		tell(Worse, eventHarm.New(harm))
	}
	isHarmed := !watch.Harm.IsZero() || n.isHarmed && watch.Episode.Exists()
	if n.isHarmed && !isHarmed {
		tell(AsBefore, eventRecovered.New())
	}
	n.isHarmed = isHarmed
	return all
}
