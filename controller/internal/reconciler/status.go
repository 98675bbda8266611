package reconciler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

const (
	maxBlockers = 10
	maxOutdated = 4    // leaves room for the advice
	maxText     = 1000 // bytes; an event has room for 1,024
)

// statusWriter writes the status of one object, and emits an event for each notable change.
type statusWriter struct {
	client client.Client
	events events.EventRecorder
	// last is the status that was written last for the object with the UID. The cache may be older.
	last      v1alpha1.ChannelStatus
	uid       types.UID
	warnings  []string
	incidents map[string]string // the last result of [findings.incidents]
	memory    decision.Memory
	crd       crdCheck
}

// load continues from the stored status if the writer does not know the object yet.
func (w *statusWriter) load(object *v1alpha1.Channel) {
	if w.uid != object.UID {
		w.uid, w.last, w.memory = object.UID, object.Status, memoryOf(&object.Status)
	}
}

func (w *statusWriter) write(ctx context.Context, object *v1alpha1.Channel, f *findings) error {
	before := object.DeepCopy()
	before.Status = w.last
	after := before.DeepCopy()
	w.fillMemory(&after.Status)
	f.fill(&after.Status, object.Generation)
	w.fillCRD(&after.Status)
	w.emitIncidents(object, f)
	// A controller that starts must not repeat the warnings that the status shows already.
	for _, text := range f.problems() {
		if !slices.Contains(w.warnings, text) && !slices.Contains(w.last.Blockers, shorten(text)) {
			w.emit(object, corev1.EventTypeWarning, "Blocked", text)
		}
	}
	w.warnings = f.problems()
	if equality.Semantic.DeepEqual(before.Status, after.Status) {
		return nil
	}
	next := after.DeepCopy().Status
	if err := w.client.Status().Patch(ctx, after, client.MergeFrom(before)); err != nil {
		return err
	}
	w.emitProgress(after, &next)
	w.last = next
	return nil
}

func (w *statusWriter) emitProgress(object *v1alpha1.Channel, next *v1alpha1.ChannelStatus) {
	if last := &w.last; next.Phase != last.Phase || next.State != last.State || next.Share != last.Share {
		w.emit(object, corev1.EventTypeNormal, next.Phase, meta.FindStatusCondition(next.Conditions, v1alpha1.ConditionProgressing).Message)
	}
	for _, kind := range []string{v1alpha1.ConditionOutdated, v1alpha1.ConditionUnrouted, v1alpha1.ConditionUnpinned, v1alpha1.ConditionUnscraped, v1alpha1.ConditionOutdatedCRD} {
		if c := meta.FindStatusCondition(next.Conditions, kind); c != nil && c.Status == metav1.ConditionTrue && !meta.IsStatusConditionTrue(w.last.Conditions, c.Type) {
			w.emit(object, corev1.EventTypeWarning, c.Reason, c.Message)
		}
	}
	was, is := meta.FindStatusCondition(w.last.Conditions, v1alpha1.ConditionHealthy), meta.FindStatusCondition(next.Conditions, v1alpha1.ConditionHealthy)
	switch {
	case was != nil && was.Status == is.Status && was.Reason == is.Reason:
	case is.Reason == reasonHarm: // see emitIncidents
	case is.Status == metav1.ConditionTrue:
		w.emit(object, corev1.EventTypeNormal, is.Reason, is.Message)
	case is.Status == metav1.ConditionFalse:
		w.emit(object, corev1.EventTypeWarning, is.Reason, is.Message)
	}
}

func (w *statusWriter) emit(object client.Object, kind, reason, text string) {
	w.events.Eventf(object, nil, kind, reason, "Reconcile", "%s", shorten(text))
}

func shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}

// problems returns the blockers that need attention.
func (f *findings) problems() (all []string) {
	for _, err := range f.invalid {
		all = append(all, err.Error())
	}
	return append(all, f.warnings...)
}

// fill updates a status. While Nacos cannot be read, the fields about the release keep their values.
func (f *findings) fill(s *v1alpha1.ChannelStatus, generation int64) {
	s.ObservedGeneration, s.Phase, s.Blockers = generation, f.phase(), nil
	for _, text := range append(f.problems(), f.waits...) {
		if text = shorten(text); len(s.Blockers) < maxBlockers && !slices.Contains(s.Blockers, text) {
			s.Blockers = append(s.Blockers, text)
		}
	}
	conditions := []metav1.Condition{f.accepted(), f.valid(), f.blocked(s.Blockers)}
	if f.state != nil {
		f.fillRelease(s)
	}
	conditions = append(conditions, f.progressing(s), f.healthy(s), f.ready(s))
	conditions = append(conditions, f.kstatusConditions(f.ready(s))...)
	if f.isRoutingKnown {
		conditions = append(conditions, f.unroutedCallers(), f.unscraped)
	}
	if f.observed != nil {
		s.Templates, conditions = f.observed, append(conditions, f.outdatedPods(), f.unpinnedImages())
		if !f.isSyncing {
			s.SyncID = f.syncID
		}
	}
	if f.services != nil {
		s.Services = f.services
	}
	for _, c := range conditions {
		c.ObservedGeneration, c.Message = f.generationOf(c, s), shorten(c.Message)
		meta.SetStatusCondition(&s.Conditions, c)
	}
}

// generationOf returns the generation that a new condition describes. A verdict that only remains from a release keeps
// the generation of that release.
func (f *findings) generationOf(c metav1.Condition, s *v1alpha1.ChannelStatus) int64 {
	isJudging := f.state != nil && !f.state.IsIdle() && !f.state.Progress.IsTakenBack()
	last := meta.FindStatusCondition(s.Conditions, c.Type)
	if c.Type == v1alpha1.ConditionHealthy && !isJudging && last != nil && c.Status != metav1.ConditionUnknown && last.Status == c.Status {
		return last.ObservedGeneration
	}
	return s.ObservedGeneration
}

func (f *findings) fillRelease(s *v1alpha1.ChannelStatus) {
	s.Release, s.State, s.Share, s.Verdict = "", "", "", ""
	if rec := f.state.Record; rec != nil {
		s.Release, s.State, s.Verdict = rec.Release(), string(rec.State.Status), shorten(rec.LastVerdict().String())
		if rec.State.Over() {
			s.State = strings.ReplaceAll(rec.State.StatusText(), " ", "-")
		}
	}
	if ch := f.state.Channel; ch != nil && ch.IsActive() {
		share := decision.TrafficOf(ch)
		s.Share = fmt.Sprintf("blue=%s%% green=%s%%", share.Blue, decision.Whole-share.Blue)
	}
	if f.verdict != "" {
		s.Verdict = shorten(f.verdict)
	}
}

func newCondition(kind string, isTrue bool, reason, message string) metav1.Condition {
	status := metav1.ConditionFalse
	if isTrue {
		status = metav1.ConditionTrue
	}
	return metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message}
}

func (f *findings) accepted() metav1.Condition {
	if f.refusal != nil {
		return newCondition(v1alpha1.ConditionAccepted, false, "Invalid", f.refusal.Error())
	}
	return newCondition(v1alpha1.ConditionAccepted, true, "Accepted", "")
}

func (f *findings) valid() metav1.Condition {
	if err := errors.Join(f.invalid...); err != nil {
		return newCondition(v1alpha1.ConditionValid, false, "Invalid", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	return newCondition(v1alpha1.ConditionValid, true, "Valid", "")
}

func (f *findings) blocked(blockers []string) metav1.Condition {
	switch {
	case len(f.problems()) > 0:
		return newCondition(v1alpha1.ConditionBlocked, true, "NeedsAttention", strings.Join(blockers, "; "))
	case len(blockers) > 0:
		return newCondition(v1alpha1.ConditionBlocked, true, "Waiting", strings.Join(blockers, "; "))
	}
	return newCondition(v1alpha1.ConditionBlocked, false, "NoBlockers", "")
}

func (f *findings) outdatedPods() metav1.Condition {
	if len(f.outdated) == 0 {
		return newCondition(v1alpha1.ConditionOutdated, false, "UpToDate", "")
	}
	all := slices.Compact(slices.Sorted(slices.Values(f.outdated)))
	return newCondition(v1alpha1.ConditionOutdated, true, "OutdatedValues", strings.Join(all[:min(len(all), maxOutdated)], "; ")+
		"; a restart keeps these values until the next release; to deploy all templates with the new values now, "+adviceDeployNow)
}

func (f *findings) unpinnedImages() metav1.Condition {
	if len(f.unpinned) == 0 {
		return newCondition(v1alpha1.ConditionUnpinned, false, "NoneFound", "")
	}
	return newCondition(v1alpha1.ConditionUnpinned, true, "ImagesMayDiffer", strings.Join(slices.Compact(slices.Sorted(slices.Values(f.unpinned))), "; "))
}

var phaseTexts = map[string]string{
	phaseAdopting:   "the colours replace the pods of the Deployments",
	phaseIdle:       "no release is in progress",
	phaseCollecting: "the templates have changed; the controller waits for more changes",
	phaseReplacing:  "both colours get the templates without a release",
	phaseRemoving:   "the pods of the Deployments replace the colours",
	phaseManual:     "an operator runs a release without the controller; both colours have all replicas",
	phaseUnknown:    "the state of the channel is unknown; both colours keep their code and capacity",
}

func (f *findings) progressing(s *v1alpha1.ChannelStatus) metav1.Condition {
	text, isOutsideRelease := phaseTexts[s.Phase]
	switch {
	case !isOutsideRelease:
		text = f.describeProgress(s)
		if waiting := f.waitingServices(); len(waiting) > 0 {
			text += "; the templates have changed again: " + strings.Join(waiting, ", ")
		}
		if len(f.rejected.Without(s.Release)) > 0 {
			text += "; it leaves out the changes in status.rejected"
		}
	case s.Phase == phaseIdle && s.State == string(record.GivenUp):
		text = "release " + s.Release + " was taken back, and both colours run the old code"
	case s.Phase == phaseIdle && s.Release != "":
		text = "release " + s.Release + " is " + s.State
	}
	c := newCondition(v1alpha1.ConditionProgressing, s.Phase != phaseIdle, s.Phase, text)
	if s.Phase == phaseUnknown {
		c.Status = metav1.ConditionUnknown
	}
	return c
}

// describeProgress returns the present step of the timeline. The time has whole minutes, because each change is a write.
func (f *findings) describeProgress(s *v1alpha1.ChannelStatus) string {
	t := f.account
	if t == nil {
		t = timeline.Of(f.state.Record, timeline.Input{})
	}
	text := strings.TrimSuffix(fmt.Sprintf("release %s is %s at %s", s.Release, t.State, t.Position()), " at ")
	if s.Share != "" {
		text += "; the present share is " + s.Share
	}
	switch {
	case f.harm != "": // the release may turn back, so its end is unknown
		text += "; users fare worse than before the release"
	case f.usersSuffer():
		text += "; users may fare worse than before the release"
	case t.Left > 0 && (t.LeftAtMost-t.Left).Minutes() >= 1:
		text += fmt.Sprintf("; it waits until %s; %.0f to %.0f min left", t.Until, max(1, t.Left.Minutes()), t.LeftAtMost.Minutes())
	case t.Left > 0:
		text += fmt.Sprintf("; it waits until %s; about %.0f min left", t.Until, max(1, t.Left.Minutes()))
	}
	return text
}

// healthy keeps the last verdict of a release when the comparison has ended.
func (f *findings) healthy(s *v1alpha1.ChannelStatus) metav1.Condition {
	c := metav1.Condition{Type: v1alpha1.ConditionHealthy, Status: metav1.ConditionUnknown, Reason: "NoVerdict", Message: s.Verdict}
	last := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionHealthy)
	switch {
	case f.state != nil && f.state.Record != nil && wasAbortedByGate(f.state.Record), f.health != nil && f.health.State == verdict.Worse:
		c.Status, c.Reason = metav1.ConditionFalse, "Worse"
	case f.harm != "":
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, reasonHarm, f.harm
	case f.usersSuffer() && f.health == nil: // the cause may be outside the release
		c.Reason = capitalize(string(verdict.Undecided))
	case f.health != nil && f.health.State == verdict.Healthy:
		c.Status, c.Reason = metav1.ConditionTrue, "Healthy"
	case f.health != nil:
		c.Reason = capitalize(string(f.health.State))
	case last != nil && s.Verdict != "" && (last.Reason != reasonHarm || f.state == nil):
		c.Status, c.Reason = last.Status, last.Reason
	}
	return c
}

// wasAbortedByGate reports whether a gate has aborted the code that the release has deployed last.
func wasAbortedByGate(rec *record.Record) bool {
	for _, c := range slices.Backward(rec.Log) {
		if c.Input == record.GateBad && c.Status == record.Aborting {
			return true
		}
		if c.Input == record.Retry && !rec.State.ReturnsFirstColor() {
			return false
		}
	}
	return false
}

func (f *findings) ready(s *v1alpha1.ChannelStatus) metav1.Condition {
	reason := s.Phase
	switch {
	case len(f.invalid) > 0:
		reason = "Invalid"
	case f.hasOnlyRejectedChanges():
		reason = "TakenBack"
	case f.isCollecting: // the state of the last release is that of earlier templates
		reason = phaseCollecting
	case s.State == string(record.Failed) || s.State == string(record.Aborted):
		reason = capitalize(s.State)
	case s.Phase == phaseIdle && len(s.Blockers) == 0 && f.runsTemplates && len(f.rejected) == 0:
		return newCondition(v1alpha1.ConditionReady, true, phaseIdle, "both colours run the templates")
	case s.Phase == phaseIdle:
		reason = "Blocked"
	}
	message := f.progressing(s).Message
	if len(s.Blockers) > 0 {
		message = s.Blockers[0]
	}
	return newCondition(v1alpha1.ConditionReady, false, reason, message)
}
