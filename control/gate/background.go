package gate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// returnsWithShare reports whether the new code has all queues of a base group, and a retest would give some back.
func (j *healthAnalysis) returnsWithShare(k seriesKey) bool {
	if k.kind != outcome.Message {
		return false
	}
	_, part := j.Channel.RampOf(sdk.KindMQ, k.service, k.withoutTopic().name)
	return part >= 1
}

// followsShare reports whether a share gives the old code such work again under the present rules.
func (c *comparison) followsShare() bool { return c.seriesKey.followsShare() || c.returnsWithShare }

// addFailedJobs adds a finding for each job that follows the share and has only failed on the new code. Most jobs run too
// rarely for a statistical test, so one such run needs a decision, and a few of one service convict the code.
func (a *totalsAnalysis) addFailedJobs(found []Finding) []Finding {
	failed := slices.DeleteFunc(a.sortedOperations(), func(o *operationTotals) bool { return !a.failsOnlyOnNewCode(o) })
	confirmedRuns := int64(0) // the old code has reported the same seconds
	for _, o := range failed {
		is := countFailures(&o.newCode)
		confirmedRuns += is.earlier.bad + is.settled.bad
	}
	for _, o := range failed {
		f := a.newFinding(o, "", "", countFailures(&o.newCode).all(), countFailures(&o.oldCode).all())
		if f.Name = o.service + " " + o.name + " " + f.subject(); confirmedRuns >= minTallyEvents {
			f.State = Worse
		} else if confirmedRuns > 0 {
			f.State = Different
		}
		i := slices.IndexFunc(found, func(other Finding) bool {
			return other.Service == f.Service && other.Operation == f.Operation && other.subject() == f.subject()
		})
		if i < 0 {
			found = append(found, f)
		} else if severity(f.State) > severity(found[i].State) {
			found[i] = f
		}
	}
	return found
}

func (a *totalsAnalysis) failsOnlyOnNewCode(o *operationTotals) bool {
	if o.kind != outcome.Job {
		return false
	}
	newCode, _ := a.Channel.RampOf(sdk.KindJob, o.service, o.name)
	is := countFailures(&o.newCode).all()
	return newCode == a.New && is.bad > 0 && is.bad == is.total && countFailures(&o.oldCode).all().bad == 0
}

// unattendedGroupFindings returns a finding for each consumer group without members whose backlog grows under the
// present rules. It has the name of a lost group, so that one decision covers both.
func (j *healthAnalysis) unattendedGroupFindings() (found []Finding) {
	for _, u := range fleet.UnattendedGroups(j.Reports) {
		if j.Channel.Has(u.Service) && u.Revision >= j.Channel.Revision {
			found = append(found, Finding{
				Service: u.Service, Operation: u.Group, Of: unitNameByKind[outcome.Message], New: j.New, Measure: measureUnattended, State: Different,
				Bad: sdk.PerColor[int64]{}.With(j.New, u.Messages), Name: u.Service + " " + u.BaseGroup + " " + measureUnused,
			})
		}
	}
	return found
}
