package world

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// The advice must add no error to those of the gate, which have their own counts. So these checks leave out the stops at
// which the gate has aborted, failed or asked.

// checkAdvice checks that the next action neither takes good code back nor keeps bad code. areUsersHurt means that
// requests have met harm for a while.
func (j *judge) checkAdvice(b *status.Board, areUsersHurt bool) {
	w, state, next := j.world, b.Release.State, b.Timeline.Next
	isStoppedByGate := state.IsAsking || slices.ContainsFunc(b.Release.Log, func(c record.Change) bool { return c.Input == record.GateBad && c.Why.String() == state.Why })
	if isStoppedByGate || j.hasTurnedBack.Load() || state.IsRollback() || state.Status == record.Aborting || state.Status == record.Aborted {
		return
	}
	isCodeGood := w.isSound() && !w.hasEvent("bad") && !w.hasEvent("age") && !w.hasEvent("spoil")
	switch input := record.Input(next.Command); {
	case input == record.Rollback && isCodeGood && state.Status == record.Waiting:
		j.breaks(wellAdvised, "the code is good, and the next action is %s", next.Text(channelName))
	case input == record.Rollback && isCodeGood && w.hasOnlyBystanderTrouble():
		j.breaks(wellAdvised, "only a bystander has trouble, and the next action is %s", next.Text(channelName))
	case input == record.Continue && areUsersHurt && w.hasOnlyBadCode():
		j.breaks(wellAdvised, "bad code hurts users, and the next action is %s", next.Text(channelName))
	}
}

// hasOnlyBystanderTrouble reports whether no harm of a story comes from a service that has to do with the release.
func (s *Story) hasOnlyBystanderTrouble() bool {
	return s.Train > 0 && s.hasEvent("stale") && !slices.ContainsFunc(s.Events, func(e Event) bool {
		isBystander := e.Target == "pay" && s.Train == minTrain || e.Target == tailName(busyBystander)
		return e.Kind != "fail-deploy" && (e.Kind != "stale" || !isBystander)
	})
}
