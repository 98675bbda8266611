package reconciler

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// minSyncTime is the least time between a new spec.syncID and a result. The cache may get the Channel
// before the objects that were applied ahead of it.
const minSyncTime = 2 * time.Second

// syncTimer measures how long the object has had its spec.syncID.
type syncTimer struct {
	id    string
	since time.Time
}

// observeTemplates records for which templates the status holds.
func (p *pass) observeTemplates() {
	p.syncID = p.object.Spec.SyncID
	if p.syncTimer.id != p.syncID {
		p.syncTimer = syncTimer{p.syncID, time.Now()}
	}
	p.isSyncing = p.syncID != p.object.Status.SyncID && time.Since(p.syncTimer.since) < max(minSyncTime, p.collectTime())
	p.observed, p.runsTemplates = []v1alpha1.TemplateStatus{}, true
	for _, t := range p.templates {
		p.observed = append(p.observed, v1alpha1.TemplateStatus{Name: t.Name, Generation: t.Generation, Service: t.snapshot.Service, Version: t.snapshot.Version})
		p.runsTemplates = p.runsTemplates && t.isOnBothColors()
	}
}

func (t *template) isOnBothColors() bool {
	colors := t.asService().Colors
	return colors.Blue.Version() == t.snapshot.Version && colors.Green.Version() == t.snapshot.Version
}

// stalledReason says why the present templates have failed, or returns "". The failure of earlier
// templates does not count while the controller collects changes.
func (f *findings) stalledReason() string {
	switch {
	case f.isDeleted || f.isSyncing || f.isCollecting:
	case len(f.invalid) > 0:
		return "Invalid"
	case f.hasOnlyRejectedChanges():
		return "TakenBack"
	case f.state == nil:
	case f.state.Progress.IsRunning() && !f.isBypassing:
		if status := f.state.Progress.State.Status; status == record.Failed || status == record.Aborted {
			return capitalize(string(status))
		}
	case f.hasStuckPods:
		return "Blocked"
	}
	return ""
}

// kstatusConditions returns the conditions by which Helm and Flux judge the object.
func (f *findings) kstatusConditions(ready metav1.Condition) []metav1.Condition {
	reason := f.stalledReason()
	return []metav1.Condition{
		newCondition(v1alpha1.ConditionReconciling, reason == "" && ready.Status != metav1.ConditionTrue, ready.Reason, ready.Message),
		newCondition(v1alpha1.ConditionStalled, reason != "", cmp.Or(reason, ready.Reason), ready.Message),
	}
}
