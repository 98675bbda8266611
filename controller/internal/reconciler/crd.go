package reconciler

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// adviceApplyCRD tells the operator how to upgrade the definition of Channel. Helm does not do that.
const adviceApplyCRD = "run kubectl apply -f deploy/helm/bluegreen/crds"

// These are the times between two checks of the definition, if it has all fields and otherwise.
const (
	completeCRDInterval = 10 * time.Minute
	outdatedCRDInterval = 15 * time.Second
)

// crdCheck has the last result of [findMissingFields].
type crdCheck struct {
	condition metav1.Condition // zero before the first check
	next      time.Time
}

// checkCRD finds out whether the API server stores all fields of a Channel. It drops the others without an error.
func (w *statusWriter) checkCRD(ctx context.Context, object *v1alpha1.Channel) {
	if time.Now().Before(w.crd.next) {
		return
	}
	c, interval := newCondition(v1alpha1.ConditionOutdatedCRD, false, "UpToDate", ""), outdatedCRDInterval
	switch missing, err := findMissingFields(ctx, w.client, object); {
	case err != nil: // an admission policy may refuse the sample, and that must stop no release
		c.Status, c.Reason, c.Message = metav1.ConditionUnknown, "NotChecked", "cannot check the CRD of Channel: "+err.Error()
	case len(missing) > 0:
		c.Status, c.Reason = metav1.ConditionTrue, "OutdatedCRD"
		c.Message = "the CRD of Channel is outdated, so a controller that restarts can forget its decisions; " + adviceApplyCRD + "; the CRD lacks " + strings.Join(missing, ", ")
	default:
		interval = completeCRDInterval
		if meta.IsStatusConditionTrue(w.last.Conditions, c.Type) { // the next write must repeat the fields that were dropped
			w.last = object.Status
		}
	}
	c.Message = shorten(c.Message)
	w.crd = crdCheck{c, time.Now().Add(interval)}
}

// fillCRD writes the result of the last check into a status.
func (w *statusWriter) fillCRD(s *v1alpha1.ChannelStatus) {
	if c := w.crd.condition; c.Type != "" {
		c.ObservedGeneration = s.ObservedGeneration
		meta.SetStatusCondition(&s.Conditions, c)
	}
}

// findMissingFields writes all fields of the object in a dry run, and returns the paths of those that do not come back.
// That needs no right to read the definition itself.
func findMissingFields(ctx context.Context, c client.Client, object *v1alpha1.Channel) ([]string, error) {
	sample := newSampleChannel(object)
	spec, specErr := json.Marshal(map[string]any{"spec": sample.Spec})
	status, statusErr := json.Marshal(map[string]any{"status": sample.Status})
	if err := errors.Join(specErr, statusErr); err != nil {
		return nil, err
	}
	withSpec, withStatus := sample.DeepCopy(), sample.DeepCopy()
	// The API server also warns of each unknown field, which would fill the log.
	const validation = client.FieldValidation(metav1.FieldValidationIgnore)
	if err := c.Patch(ctx, withSpec, client.RawPatch(types.MergePatchType, spec), client.DryRunAll, validation); err != nil {
		return nil, err
	}
	if err := c.Status().Patch(ctx, withStatus, client.RawPatch(types.MergePatchType, status), client.DryRunAll, validation); err != nil {
		return nil, err
	}
	withStatus.Spec = withSpec.Spec
	want, wantErr := runtime.DefaultUnstructuredConverter.ToUnstructured(sample)
	got, gotErr := runtime.DefaultUnstructuredConverter.ToUnstructured(withStatus)
	missing := slices.Concat(missingPaths("spec", want["spec"], got["spec"]), missingPaths("status", want["status"], got["status"]))
	return slices.Sorted(slices.Values(missing)), errors.Join(wantErr, gotErr)
}

// missingPaths returns the paths of the fields that the JSON value want has, and got lacks. Of a list, it compares the first item.
func missingPaths(path string, want, got any) (missing []string) {
	if got == nil {
		return []string{path}
	}
	switch want := want.(type) {
	case map[string]any:
		fields, _ := got.(map[string]any)
		for name, value := range want {
			missing = append(missing, missingPaths(path+"."+name, value, fields[name])...)
		}
	case []any:
		if items, _ := got.([]any); len(items) > 0 && len(want) > 0 {
			return missingPaths(path, want[0], items[0])
		}
	}
	return missing
}

// newSampleChannel returns a Channel with the name of the object, in which each field has a valid value.
func newSampleChannel(object *v1alpha1.Channel) *v1alpha1.Channel {
	const text = "sample"
	rejected := []v1alpha1.RejectedChange{{Service: text, Version: text, KeptVersion: text, Release: text, Reason: text, Cause: text}}
	return &v1alpha1.Channel{
		Namespace: object.Namespace, Name: object.Name,
		Spec: v1alpha1.ChannelSpec{
			Deployments: object.Spec.Deployments, Collect: &metav1.Duration{Duration: defaultCollect}, Plan: &runtime.RawExtension{Raw: []byte("{}")},
			Secrets: v1alpha1.SecretsLive, SyncID: text,
		},
		Status: v1alpha1.ChannelStatus{
			ObservedGeneration: 1, Phase: text, Release: text, State: text, Share: text, Verdict: text, Blockers: []string{text}, SyncID: text,
			RevertedRelease: text, InterruptedRelease: text, Rejected: rejected, RejectedEarlier: rejected,
			Templates: []v1alpha1.TemplateStatus{{Name: text, Generation: 1, Service: text, Version: text}},
			Conditions: []metav1.Condition{{
				Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, ObservedGeneration: 1, LastTransitionTime: metav1.Now(), Reason: text, Message: text,
			}},
			Services: []v1alpha1.ServiceStatus{{
				Name: text, State: v1alpha1.ServiceWaiting, Running: text, Previous: text, Wanted: text, Message: text, Interruptions: 1, Turn: v1alpha1.TurnLater,
				Calls: 1, Failed: 1, Verdict: text, Note: text,
			}},
		},
	}
}
