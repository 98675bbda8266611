package record

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// After an abort by a gate, a release rolls back by itself. It is stored as an ordinary rollback, and only its event
// differs. So every version can complete it, and the rollback of an operator replaces it.

// OwnRollback returns the change with which a program rolls back.
func OwnRollback() Change {
	return Change{Input: Rollback, Event: response.Event{Kind: response.OwnRollback}}
}

// IsOwnRollback reports whether the change is a result of [OwnRollback].
func (c Change) IsOwnRollback() bool {
	return c.Input == Rollback && c.Event.Kind == response.OwnRollback
}

// failsTrial reports whether the change has ended the trial of a returning colour.
func (c Change) failsTrial() bool { return c.Input == GateBad && c.IsRollback && c.Status == Failed }

// IsOwnRollbackDue reports whether a gate has aborted a release that rolls back by itself, and no operator has
// taken over since. A witness has deployed code already, and has shown that the fault is hard to attribute.
func (r *Record) IsOwnRollbackDue() bool {
	return r.Facts.RollsBackByItself && r.State.isInAbort() && r.State.route() == forward && r.Conviction() != "" && r.WitnessChange() < 0
}

var (
	textRulesByHand     = message.Declare("own-rollback.by-hand", "an operator has changed the channel")
	textDoesNotServe    = message.Declare("own-rollback.does-not-serve", "%s does not serve with the version of %s that a rollback would deploy")
	textDeploysBothWays = message.Declare("own-rollback.both-colors", "a rollback would deploy both colours")
)

// ObstacleToOwnRollback returns why the channel needs an operator although [Record.IsOwnRollbackDue], or zero. It
// follows [Record.ChooseRollback].
func (r *Record) ObstacleToOwnRollback(st *store.Status) message.Message {
	if st.Channel.Zero != nil || st.Channel.Release.ByHand {
		return textRulesByHand.New()
	}
	if next, _, err := r.Next(Rollback); err != nil || !next.SkipsDelays() {
		return textDeploysBothWays.New()
	}
	second := r.First().Other()
	serving := r.ServiceVersions(st, second)
	for _, service := range r.KnownServices() {
		c := r.ChangeOf(service)
		isRestored := !c.IsNew && (c.IsChanged || slices.Contains(r.Code.Of(r.First()).Unknown, service))
		if isRestored && (c.From == "" || serving[service] != c.From) {
			return textDoesNotServe.New(message.Color(second), service)
		}
	}
	return message.Message{}
}

// HasOwnRollback reports whether the release has begun to roll back by itself. It may be over.
func (r *Record) HasOwnRollback() bool {
	return r.State.IsRollback() && slices.ContainsFunc(r.Log, Change.IsOwnRollback)
}

// UnaskedRollbackEvent returns the event of a rollback that a program begins or continues; zero if it is an ordinary one.
// Both events give the returning colour a trial.
func (r *Record) UnaskedRollbackEvent() response.Event {
	isLeftWithNewCode := r.Facts.RollsBackByItself && r.State.Deployed && !r.State.Over() && !r.IsFaulty()
	switch {
	case r.IsOwnRollbackDue(), r.IsInOwnRollback() && r.HasOwnRollback():
		return OwnRollback().Event
	case r.IsInOwnRollback(), isLeftWithNewCode:
		return response.Event{Kind: response.Cleanup}
	}
	return response.Event{}
}

// IsInOwnRollback reports whether a program is rolling the release back, and no operator has taken that over.
func (r *Record) IsInOwnRollback() bool {
	if !r.Facts.RollsBackByItself || !r.State.SkipsDelays() || r.State.Over() {
		return false
	}
	for _, c := range slices.Backward(r.Log) {
		if c.Input == Rollback {
			return c.IsOwnRollback() || c.Event.Kind == response.Cleanup
		}
	}
	return false
}

// ReturnsOnTrial reports whether the first colour must prove itself with few requests before it gets its half back. The
// cause of the abort may be in a process that the rollback does not restart.
func (r *Record) ReturnsOnTrial() bool {
	return r.IsInOwnRollback() && len(r.watch.Baseline) > 0 && r.watch.Pace(r.plan).AddsHolds()
}

// HasFailedTrial reports whether the release has stopped because the first colour does worse with the old code too.
func (r *Record) HasFailedTrial() bool {
	return r.State.Status == Failed && len(r.Log) > 0 && r.Log[len(r.Log)-1].failsTrial()
}

// WatchedPlan returns the plan for the response. On the way back, its first colour is the one that has all requests.
func (r *Record) WatchedPlan() *plan.Plan {
	if !r.ReturnsOnTrial() {
		return r.plan
	}
	swapped := *r.plan
	swapped.First = r.First().Other()
	return &swapped
}

// timeBeforeReturn returns the time up to the last drain of the returning colour. Its unchanged services still report the
// failures of that time.
func (r *Record) timeBeforeReturn() response.Span {
	span := response.Span{From: r.StartTime()}
	for _, c := range r.Log {
		if c.Status == Aborted || c.failsTrial() {
			span.Until = c.At
		}
	}
	return span
}

// versionPlaceholder stands for the version of a fix.
const versionPlaceholder = "VERSION"

// FixFlags returns the flags of apply that release all services of this release again, with a placeholder for each version
// that a gate has rejected. After the abort of an operator, any version may be the bad one.
func (r *Record) FixFlags() string {
	if r.Conviction() == "" && !r.HasOwnRollback() {
		return r.setFlags(r.plan.Deploy.Versions)
	}
	return r.setFlags(r.RejectedVersions())
}

// RepeatFlags returns the flags of apply that release the same versions again.
func (r *Record) RepeatFlags() string { return r.setFlags(nil) + " --allow-aborted" }

func (r *Record) setFlags(replaced map[string]string) string {
	var flags []string
	for _, service := range r.listedChanges() {
		version := r.plan.Deploy.Versions[service]
		if replaced[service] != "" {
			version = versionPlaceholder
		}
		flags = append(flags, "--set "+message.ShellWord(service+"="+version))
	}
	return cmp.Or(strings.Join(flags, " "), "--set SERVICE="+versionPlaceholder)
}

// listedChanges returns the services to which deploy.versions gives another version, sorted.
func (r *Record) listedChanges() []string {
	return selectServices(slices.Sorted(maps.Keys(r.plan.Deploy.Versions)), r.DeploysService)
}

var textLeavesOut = message.Declare("own-rollback.leaves-out", "this plan leaves out %s, which release %s has rolled back too")

// LeftOutBy names the services that have rolled back with this release, and that the plan of its fix lacks. It returns zero
// if the plan is no fix, because it has none of them.
func (r *Record) LeftOutBy(fix *plan.Plan) message.Message {
	if !r.HasOwnRollback() || !r.State.Over() {
		return message.Message{}
	}
	var missing []string
	changed := r.listedChanges()
	for _, service := range changed {
		if _, isListed := fix.Deploy.Versions[service]; !isListed {
			missing = append(missing, service+" "+r.plan.Deploy.Versions[service])
		}
	}
	if len(missing) == 0 || len(missing) == len(changed) {
		return message.Message{}
	}
	return textLeavesOut.New(strings.Join(missing, ", "), r.Release())
}
