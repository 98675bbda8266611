package record

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Possible returns the inputs that an operator can give now, and that take effect. All displays and
// messages use it. rec is the last release of the channel, or nil. Without st, the result does not
// consider the rules and the processes. Possible is pure.
func Possible(rec *Record, st *store.Status) []Input {
	if st != nil && IsByHand(rec, st.Channel) {
		if _, err := ColorToAbort(st); err != nil {
			return nil
		}
		return []Input{Abort, Rollback}
	}
	if rec == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(OperatorInputs), func(in Input) bool {
		return rec.CheckInput(in, st) != nil || st != nil && (rec.wouldBlock(in, st) || in == Rollback && rec.isOutdated(st))
	})
}

// CheckInput returns an error if the release does not accept an input. st may be nil.
func (r *Record) CheckInput(in Input, st *store.Status) error {
	if _, _, err := r.Next(in); err != nil {
		return message.AboutRelease.NewError(r.Channel, err)
	}
	switch {
	case in == Continue, in == Resume, in == Retry:
		return r.CheckMayRun()
	case st != nil && in == Abort:
		return r.CheckAbort(st)
	case st == nil, in != Rollback, r.State.Status != Completed:
		return nil
	case st.Channel.IsActive():
		return textManualRelease.NewError(r.Channel, ErrRuns)
	case st.Channel.Release.ID != r.Release() && !r.IsReopened():
		return textManualReleaseSince.NewError(Rollback, ErrIllegal, r.Channel, r.Release())
	}
	return nil
}

// SetConfigEdited records that a document of a completed release was edited since. It is not stored.
func (r *Record) SetConfigEdited(isEdited bool) { r.isConfigEdited = isEdited }

// isOutdated reports whether another release holds the services of a completed one, or whether its services or documents
// have changed since.
func (r *Record) isOutdated(st *store.Status) bool {
	return r.State.Status == Completed && (len(st.HeldBy) > 0 || r.isConfigEdited || r.plan.Deploy.Controller == nil && len(r.Drift(st)) > 0)
}

// wouldBlock reports whether an input that the release accepts would only wait for the old code to come back.
func (r *Record) wouldBlock(in Input, st *store.Status) bool {
	lost := lostServices(st, r.First().Other())
	if in == Abort && r.mayBypass(st.Channel, lost) { // the requests move at once
		return false
	}
	return (in == Abort || in == GiveUp) && len(lost) > 0
}

// IsByHand reports whether a release without a plan runs in the channel. rec is the last release
// with a plan, or nil.
func IsByHand(rec *Record, ch *sdk.Channel) bool {
	return ch.IsActive() && (rec == nil || rec.State.Over())
}

// ColorToAbort returns the colour that has the new code in a release by hand. The error wraps
// [ErrIllegal] if that is not clear, or if the other colour cannot serve with the old code.
func ColorToAbort(st *store.Status) (sdk.Color, error) {
	name := st.Channel.Name
	color := st.First
	old := st.First.Other()
	var why message.Message
	switch {
	case color == sdk.Neutral:
		why = obstacleFirstUnknown.New(name, name)
	case st.IsSecondRestarted:
		command := func(verb string, c sdk.Color) string { return fmt.Sprintf("bluegreen %s %s %s", verb, name, c) }
		why = obstacleBothDeployed.New(message.Color(old), command("abort", old), command("open", old), command("abort", color))
	case len(lostServices(st, old)) > 0:
		why = obstacleOldCodeGone.New(message.Color(old), strings.Join(lostServices(st, old), ", "))
	default:
		return color, nil
	}
	return sdk.Neutral, textInManualRelease.NewError(name, ErrIllegal, why)
}

// CheckAbort returns an error that wraps [ErrIllegal] if the second colour cannot take the traffic back.
// That is so as soon as its deployment has begun: old processes prove nothing then, because their restarts
// may be queued. Before that, each service must still have half of its processes there, or as many as the
// plan's replicas say. In other phases CheckAbort returns nil.
func (r *Record) CheckAbort(st *store.Status) error {
	second := r.First().Other()
	if r.HasRejectedSecondColor() {
		return textAbortTooLate.NewError(r.Channel, Abort, ErrIllegal, message.Color(second), r.Channel)
	}
	if r.State.Over() || r.Step().Phase != plan.Redeploying || st.Channel.StageOf(second) != sdk.Out {
		return nil
	}
	if why := r.whyOldCodeCannotServe(st, second); !why.IsZero() {
		return textOldCodeCannotServe.NewError(r.Channel, Abort, ErrIllegal, why, r.Channel)
	}
	return nil
}

// whyOldCodeCannotServe says why a drained colour cannot serve with the old code; zero if it can.
func (r *Record) whyOldCodeCannotServe(st *store.Status, color sdk.Color) message.Message {
	if r.IsDeployingSecond() && !r.isDeployerUncalled {
		return obstacleDeploymentBegun.New(message.Color(color))
	}
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == color })
	if i < 0 {
		return obstacleNoCertificate.New(message.Color(color))
	}
	cert := st.Certificates[i]
	old := map[string]int{}
	var why message.Message
	for _, p := range st.Processes {
		if p.Color != color || p.Lane != "" || !p.Role.RunsCode() {
			continue
		}
		if r.hasOldCode(p, cert) {
			old[p.Service]++
		} else {
			why = obstacleMayBeNew.New(p.Service+"/"+color.String(), fmt.Sprintf("%s:%d", p.Host, p.PID))
		}
	}
	for _, service := range slices.Sorted(maps.Keys(cert.Processes)) {
		need := (cert.Processes[service] + 1) / 2
		if n, isSet := r.replicas(service, color); isSet {
			need = max(n, 1)
		}
		if old[service] < need {
			return obstacleTooFewOld.New(message.Color(color), old[service], service, need)
		}
	}
	return why
}

// IsDeployingSecond reports whether the present step installs the new code on the second colour.
func (r *Record) IsDeployingSecond() bool {
	step := r.Step()
	return step.Phase == plan.Redeploying && step.Kind == plan.DeployTo && !r.plan.IsConfigOnly()
}

// SetEndedDeployment finds out whether the step for the second colour has not called the deployer yet. The only
// proof is that the last deployment has ended, and belongs to an earlier step.
func (r *Record) SetEndedDeployment(fence int64, hasEnded bool) {
	step := r.Step().String()
	r.isDeployerUncalled = hasEnded && slices.ContainsFunc(r.Log, func(c Change) bool { return c.Revision > fence && c.Step != step })
}

// hasOldCode reports whether a process of the second colour certainly runs the old code.
func (r *Record) hasOldCode(p store.Process, cert *store.Certificate) bool {
	return r.reportsOldCode(p) || slices.ContainsFunc(cert.Roster, func(e store.Evidence) bool { return e.Boot == p.Boot })
}

// reportsOldCode reports whether the service or the version of a process proves that it runs the old code.
func (r *Record) reportsOldCode(p store.Process) bool {
	c := r.ChangeOf(p.Service)
	return !c.IsChanged || c.hasDistinctVersions() && p.Version == c.From
}

// recordUntouchedColor records that the second colour has the old code after an abort of its deployment,
// if that is certain. Earlier versions also abort a deployment that has begun. A controller then takes it
// back; a command or a URL may have queued restarts, so their colour stays unknown.
func (r *Record) recordUntouchedColor(st *store.Status) {
	second := r.First().Other()
	isTouched := !st.Unreadable.IsZero() || slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Color == second && !r.reportsOldCode(p) })
	isUntouchedByHand := r.plan.Deploy.Manual && !isTouched
	if r.plan.Deploy.Controller != nil || r.plan.IsConfigOnly() || isUntouchedByHand {
		r.Code = r.Code.With(second, ColorCode{Runs: OldCode, Wants: OldCode})
	} else if r.isDeployerUncalled {
		r.Code = r.Code.With(second, ColorCode{Runs: OldCode, Wants: OldCode, Unknown: r.Code.Of(second).Unknown})
	}
}

// Legal returns the result of [Possible] without regard to the rules and the processes.
func (r *Record) Legal() []Input { return Possible(r, nil) }

// Offered returns those of the possible inputs that displays offer. A rollback does all that [GiveUp] does, and needs
// no runner.
func Offered(possible []Input) []Input {
	return slices.DeleteFunc(slices.Clone(possible), func(in Input) bool { return in == GiveUp })
}
