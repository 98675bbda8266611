package reconciler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// memoryOf returns the part of a status that decisions depend on. Nacos has only the last release, and a
// rejection must outlast the releases of other services.
func memoryOf(s *v1alpha1.ChannelStatus) decision.Memory {
	m := decision.Memory{
		Rejected: s.Rejected, RejectedEarlier: s.RejectedEarlier, RevertedRelease: s.RevertedRelease, InterruptedRelease: s.InterruptedRelease,
		History: map[string]decision.History{},
	}
	for _, row := range s.Services {
		m.History[row.Name] = decision.History{Running: row.Running, Previous: row.Previous, Interruptions: row.Interruptions, Wanted: row.Wanted, Turn: row.Turn}
	}
	return m
}

// fillMemory writes the rejections into a status. The history is a part of [findings.services].
func (w *statusWriter) fillMemory(s *v1alpha1.ChannelStatus) {
	s.Rejected, s.RejectedEarlier = slices.Clone(w.memory.Rejected), slices.Clone(w.memory.RejectedEarlier)
	s.RevertedRelease, s.InterruptedRelease = w.memory.RevertedRelease, w.memory.InterruptedRelease
}

// storeMemory writes the rejections at once. Call it before a step after which another controller could not find them.
func (w *statusWriter) storeMemory(ctx context.Context, object *v1alpha1.Channel) error {
	m := w.memory
	patch, err := json.Marshal(map[string]any{"status": map[string]any{
		"rejected": m.Rejected, "rejectedEarlier": m.RejectedEarlier, "revertedRelease": m.RevertedRelease, "interruptedRelease": m.InterruptedRelease,
	}})
	stored := &v1alpha1.Channel{Namespace: object.Namespace, Name: object.Name}
	if err == nil {
		err = w.client.Status().Patch(ctx, stored, client.RawPatch(types.MergePatchType, patch))
	}
	switch {
	case err != nil:
		return fmt.Errorf("cannot store the rejected changes in the status: %w", err)
	case len(stored.Status.Rejected) != len(m.Rejected): // Helm does not upgrade the definition
		return errors.New("cannot store the rejected changes, because the definition of Channel lacks status.rejected; " + adviceApplyCRD)
	}
	w.fillMemory(&w.last)
	return nil
}

// recordRejections makes the memory follow the last release.
func (p *pass) recordRejections(ctx context.Context) {
	m := p.status.memory.Follow(p.state.Progress, func() decision.Blame { return p.findBlame(ctx) })
	if p.state.IsIdle() {
		m = m.FollowColors(p.view.Code())
	}
	p.status.memory = m
	p.findRejected()
}

// findBlame says why the last release was taken back.
func (p *pass) findBlame(ctx context.Context) decision.Blame {
	rec := p.state.Record
	if rec.Facts.Cause == nil || !wasAbortedByGate(rec) {
		return decision.Blame{Reason: shorten(describeTakeBack(rec))}
	}
	return p.blameService(ctx, rec.Facts.Cause.Service, describeTakeBack(rec))
}

// blameService returns the blame for a fault of the service. Without the reports, each service counts as connected to it.
func (p *pass) blameService(ctx context.Context, service, reason string) decision.Blame {
	blame := decision.Blame{Reason: shorten(reason), Cause: service}
	if p.state.Channel == nil {
		return blame
	}
	if reports, err := p.session.Store.ChannelReports(ctx, p.state.Channel); err != nil {
		p.warn(fmt.Errorf("cannot tell which services are connected to %s: %w", service, err))
	} else {
		blame.Unconnected = release.UnconnectedServices(p.state.Channel, service, reports)
	}
	return blame
}

// findRejected selects the rejections that apply to the present templates.
func (p *pass) findRejected() {
	s := p.situation()
	p.rejected = s.Memory.RejectionsIn(s.Templates, s.Invalid)
}

// retriesRejections reports whether the action retry ends all rejections. Otherwise it is an input to the last release.
func (p *pass) retriesRejections() bool {
	last, rec := p.state.Progress, p.state.Record
	hasRejections := len(p.rejected)+len(p.status.memory.RejectedEarlier) > 0
	if p.state.IsIdle() {
		return hasRejections || rec != nil && rec.State.Status == record.GivenUp
	}
	return hasRejections && last.IsRunning() && !last.IsTakenBack() && last.State.Status != record.Failed
}

// isRejected reports whether the template of a service has a change that was taken back.
func (f *findings) isRejected(service string) bool {
	_, isFound := f.rejected.Find(service)
	return isFound
}

// hasOnlyRejectedChanges reports whether rejected changes are all that is left to release.
func (f *findings) hasOnlyRejectedChanges() bool {
	return len(f.rejected) > 0 && f.state != nil && f.state.IsIdle() && !f.isCollecting && !f.hasNextChange && !f.isBypassing
}

// describeTakeBack says how and why a release was taken back, such as "aborted: order fails".
func describeTakeBack(rec *record.Record) string {
	verb, why := "aborted", rec.State.Why
	if rec.State.IsRollback() {
		verb = "rolled back"
	}
	for _, c := range slices.Backward(rec.Log) {
		if c.Input == record.Abort || c.Input == record.Rollback || c.Input == record.GateBad {
			if why = c.Why.String(); why == "" {
				verb += " by " + c.By
			}
			break
		}
	}
	return strings.TrimSuffix(verb+": "+why, ": ")
}

// describeRejections returns one text for each release whose changes wait in the templates.
func describeRejections(all decision.Rejections) (texts []string) {
	for ; len(all) > 0; all = all.Without(all[0].Release) {
		var changes []string
		for _, c := range all {
			switch {
			case c.Release != all[0].Release:
			case decision.IsRefusedRemoval(c):
				changes = append(changes, "the removal of "+c.Service+" (it is tried again after the next accepted release)")
			case c.Version == "":
				changes = append(changes, "the removal of "+c.Service)
			default:
				changes = append(changes, c.Service+" "+c.Version)
			}
		}
		texts = append(texts, fmt.Sprintf("the templates have changes that were taken back: %s; change or revert them, or set the annotation %s=retry; release %s was %s",
			strings.Join(changes, ", "), v1alpha1.AnnotationAction, all[0].Release, all[0].Reason))
	}
	return texts
}
