package job

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/standin"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reconcileColorFailover opens the gate while the colour at stage full has no process for the job, and
// closes it when one is back. It returns the delay until the next check; 0 means that only new
// rules require one.
func (j *Job) reconcileColorFailover() (next time.Duration) {
	rules, self := j.gate.client.Rules(), j.gate.identity
	var isVacant bool
	var err error
	if j.cfg.coordinator != nil && rules.AllowsStandIn(self) && rules.StageOf(self.Service, self.Color) != sdk.Full {
		isVacant, err = j.isOtherColorAbsent(rules)
		next = standin.CheckInterval
	}
	standsIn := j.otherColorAbsence.Observe(time.Now(), isVacant, err)
	if j.gate.isOtherColorAbsent.Swap(standsIn) != standsIn {
		if standsIn {
			j.log.Error("bluegreen: the other colour has no process for the job; running the job in this process until the other colour returns")
		}
		j.gate.client.Recheck()
	}
	return next
}

// isOtherColorAbsent reports whether the job has run before, and no member may run it now. A job that only
// the new code has is not vacant: it waits for the stage full.
func (j *Job) isOtherColorAbsent(rules *sdk.Rules) (bool, error) {
	if self := j.gate.identity; slices.Contains(rules.ActiveChannel(self.Service).LackOf(self.Color.Other()).Jobs, self.Service+"/"+j.name) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(j.ctx, requestTimeout)
	defer cancel()
	members, err := j.coordinator.Members(ctx, j.dataID)
	switch {
	case err != nil:
		return false, err
	case slices.ContainsFunc(members, eligibilityFilter(rules, j.gate.identity.Service, "", nil)):
		return false, nil
	case !slices.ContainsFunc(members, func(m Member) bool { return m.ID == j.localMember.ID }):
		return false, errIncompleteMembers
	}
	text, err := j.coordinator.Load(ctx, j.dataID)
	if err != nil {
		return false, err
	}
	a, err := ParseAgreement(text)
	return a.coversBaseline(), err
}

var errIncompleteMembers = errors.New("this process is missing from the member list of the job")

// isCoveringOtherColor reports whether the process runs the job for the other colour under these rules.
func (g *Gate) isCoveringOtherColor(rules *sdk.Rules) bool {
	return g.isOtherColorAbsent.Load() && rules.AllowsStandIn(g.identity)
}
