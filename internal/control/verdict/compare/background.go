package compare

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addFailedJobs adds a signal for each job that follows the share and has only failed on the new code. Most jobs run too
// rarely for a statistical test, so their number in a service decides: one run may have failed by chance and is a
// suspicion, two are a change, and a few are breakage.
func (t *serviceTests) addFailedJobs(found []Signal) []Signal {
	failed := slices.DeleteFunc(slices.Clone(t.Operations), func(o *aggregate.Operation) bool { return !t.isFailedJob(o) })
	confirmedRuns := int64(0) // the old code has reported the same seconds
	for _, o := range failed {
		is := aggregate.CountFailures(&o.New)
		confirmedRuns += is.Earlier.Bad + is.Settled.Bad
	}
	for _, o := range failed {
		is, was := o.Failures()
		s := newSignal(figuresOf(o.Key, is, was), Change, "", "")
		s.Name = t.Name + " " + o.Operation + " " + subjectFailures
		if confirmedRuns > 1 {
			s.Level = Proven
		}
		if confirmedRuns >= stats.MinEvents {
			s.Harm = Breakage
		}
		i := slices.IndexFunc(found, func(other Signal) bool { return other.isFailureOf(o.Operation) })
		if i < 0 {
			found = append(found, s)
		} else if s.Level > found[i].Level || s.Harm == Breakage {
			found[i] = s
		}
	}
	return found
}

func (s *Signal) isFailureOf(operation string) bool {
	return s.Operation == operation && s.Subject() == subjectFailures
}

func (t *serviceTests) isFailedJob(o *aggregate.Operation) bool {
	if o.Kind != outcome.Job {
		return false
	}
	if color, _ := t.Fleet.Channel.RampOf(sdk.KindJob, o.Service, o.Operation); color != t.Fleet.New {
		return false
	}
	is, was := o.Failures()
	return is.IsAllBad() && was.Bad == 0
}

// findUnattendedGroups returns a signal for each consumer group without members whose backlog grows under the
// present rules. It has the name of a lost group, so that one decision covers both.
func (in *Input) findUnattendedGroups() (found []Signal) {
	for _, u := range fleet.UnattendedGroups(in.Fleet.Reports) {
		if ch := in.Fleet.Channel; ch.Has(u.Service) && u.Revision >= ch.Revision {
			f := Figures{Service: u.Service, Operation: u.Group, Unit: UnitByKind[outcome.Message], New: stats.Counts{Bad: u.Messages}}
			found = append(found, newObservation(f, Unattended, u.Service+" "+u.BaseGroup+" "+Unused))
		}
	}
	return found
}

// workerJoinTime is the time that a loop gets to join its queue, handle an item and report it.
const workerJoinTime = time.Minute

// findUntriedWorkers returns a signal for each worker that is busy on the old code and has not succeeded on the new
// code. The SDK cannot give a loop any work: a single partition or a lock may keep all of it on the old code.
func (in *Input) findUntriedWorkers(coverage []Coverage) (found []Signal) {
	for _, c := range coverage {
		if !c.IsSilent || !inventory.IsWorker(c.Operation) {
			continue
		}
		s := newObservation(c.Figures, "", c.Service+" "+outcome.GroupOf(c.Operation)+" "+Untried)
		if c.New.Total == 0 {
			s.Measure = Unused
		}
		if in.Fleet.Now.Sub(in.Fleet.Channel.Publish.At) < workerJoinTime {
			s.Level = Suspect
		}
		found = append(found, s)
	}
	return found
}

// isBlockedWorker reports whether a worker's late items are no chance, although there may be only one: that item
// blocks its loop, so no more evidence comes. With equal code, a single late item would be among the few items of the
// new code in at most one of oldItemsPerNewItem releases.
func isBlockedWorker(operation string, newLate, oldLate stats.Counts) bool {
	const oldItemsPerNewItem = 200
	if !inventory.IsWorker(operation) {
		return false
	}
	return oldLate.Bad == 0 && oldLate.Total >= oldItemsPerNewItem*newLate.Total
}
