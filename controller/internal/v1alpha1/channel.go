// Package v1alpha1 defines the Kubernetes object Channel, and the labels and
// annotations that the controller reads and writes.
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Group is the API group of [Channel], and the prefix of labels and annotations.
const Group = "bluegreen-go.github.io"

// Labels of the Deployments and pods that the controller creates.
const (
	LabelChannel    = Group + "/channel"
	LabelColor      = Group + "/color"
	LabelDeployment = Group + "/deployment" // the name of the template
)

// Annotations that users write.
const (
	// AnnotationAction on a Channel is an input to its release, such as promote. The controller
	// removes the annotation after it has handled it.
	AnnotationAction = Group + "/action"
	// AnnotationTrack with the value "false" on a ConfigMap or Secret makes both colours use the
	// object itself. Its changes then begin no release. The value "true" freezes a Secret despite [SecretsLive].
	// On a Service, the value "false" keeps the controller from adding a colour to the selector.
	AnnotationTrack = Group + "/track"
	// AnnotationService on a pod template names the service. It is needed only if the Deployment has
	// another name, and no running pod that could report the right one.
	AnnotationService = Group + "/service"
	// AnnotationPinImages with the value "false" on a pod template keeps the controller from adding digests to
	// its images.
	AnnotationPinImages = Group + "/pin-images"
)

// ActionDeployNow is the value of [AnnotationAction] that rolls the templates into both colours at once,
// without a release and without Nacos.
const ActionDeployNow = "deploy-now"

// SecretsLive is the value of [ChannelSpec.Secrets] with which pods use Secrets instead of copies.
const SecretsLive = "Live"

// TemplateReleased is the type of the condition that the controller adds to the status of a template.
// It is true if the template is released, false if its release has failed, and otherwise unknown. Its
// reason names the generation of the template, such as Generation7.
const TemplateReleased = Group + "/Released"

// Types of the conditions of a [Channel].
const (
	ConditionAccepted    = "Accepted"    // the object itself can be used, whatever its Deployments contain
	ConditionValid       = "Valid"       // the object and its Deployments can be used
	ConditionReady       = "Ready"       // both colours run the templates, and nothing is in progress
	ConditionProgressing = "Progressing" // an adoption, a release or a removal is in progress
	ConditionHealthy     = "Healthy"     // the verdict on the new code
	ConditionBlocked     = "Blocked"     // pods, processes or a missing decision block the progress
	ConditionReconciling = "Reconciling" // for kstatus: the channel is neither ready nor stalled
	ConditionStalled     = "Stalled"     // for kstatus: the present templates have failed
	ConditionOutdated    = "Outdated"    // pods have earlier values of Secrets, or earlier settings of the controller
	ConditionUnrouted    = "Unrouted"    // callers of a Service cannot follow the colours
	ConditionUnpinned    = "Unpinned"    // pods of one version may run different images
	ConditionUnscraped   = "Unscraped"   // a ServiceMonitor sees only one colour during a release
	ConditionOutdatedCRD = "OutdatedCRD" // the cluster's definition of Channel lacks fields of this controller
)

// Channel is a group of Deployments that are released together. Its name is the name of the channel
// in Nacos.
type Channel struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	Spec   ChannelSpec   `json:"spec"`
	Status ChannelStatus `json:"status,omitzero"`
}

// ChannelSpec is the part of a [Channel] that users write.
type ChannelSpec struct {
	// Deployments names the Deployments in the same namespace that serve as templates.
	Deployments []string `json:"deployments"`
	// Collect is how long the templates must stay unchanged before a release begins; nil: 10 s.
	Collect *metav1.Duration `json:"collect,omitempty"`
	// Plan has the fields of a plan, without those that say what is deployed.
	Plan *runtime.RawExtension `json:"plan,omitempty"`
	// Secrets is [SecretsLive] or Frozen, which is the default.
	Secrets string `json:"secrets,omitempty"`
	// SyncID is any text that a pipeline changes whenever it applies manifests. The channel is then
	// neither ready nor stalled until it has collected the changes.
	SyncID string `json:"syncID,omitempty"`
}

// ChannelStatus shows the state of a channel. The state of its release is stored in Nacos.
type ChannelStatus struct {
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Phase is Adopting, Idle, Collecting, Replacing, Removing, or the phase of the release, such as Ramping.
	Phase string `json:"phase,omitempty"`
	// Release is the name of the last release, and State its status, such as holding or aborted.
	Release string `json:"release,omitempty"`
	State   string `json:"state,omitempty"`
	// Share is the split of new requests during a release, such as "blue=10% green=90%".
	Share string `json:"share,omitempty"`
	// Verdict is the last verdict on the new code.
	Verdict string `json:"verdict,omitempty"`
	// Blockers lists the first ten reasons why the channel waits.
	Blockers []string `json:"blockers,omitempty"`
	// RevertedRelease names a release that was taken back, and of which Rejected has no change.
	RevertedRelease string             `json:"revertedRelease,omitempty"`
	Conditions      []metav1.Condition `json:"conditions,omitempty"`
	// InterruptedRelease names a release that the controller has taken back because templates have changed. Its
	// other changes are not rejected.
	InterruptedRelease string `json:"interruptedRelease,omitempty"`
	// Services has the state of each service, sorted by name.
	Services []ServiceStatus `json:"services,omitempty"`
	// SyncID is the last [ChannelSpec.SyncID] whose changes are collected.
	SyncID string `json:"syncID,omitempty"`
	// Templates lists the templates that the conditions describe.
	Templates []TemplateStatus `json:"templates,omitempty"`
	// Rejected lists the changes in the templates that releases leave out.
	Rejected []RejectedChange `json:"rejected,omitempty"`
	// RejectedEarlier lists the last 100 rejected changes that have left the templates. Such a change is rejected
	// again if it returns before another version of its service is accepted.
	RejectedEarlier []RejectedChange `json:"rejectedEarlier,omitempty"`
}

// RejectedChange is a change of one service that was aborted or rolled back. It is released again after the
// action retry, or after a version other than the kept one is accepted. If another service is the cause, a new template
// of either service ends the rejection.
type RejectedChange struct {
	Service string `json:"service"`
	// Version is the rejected version; "" if the release has removed the service.
	Version string `json:"version,omitempty"`
	// KeptVersion is the version that runs instead, or that the service returns to; "" if the release has added the
	// service. It equals Version if that return was taken back too.
	KeptVersion string `json:"keptVersion,omitempty"`
	Release     string `json:"release"`
	Reason      string `json:"reason,omitempty"`
	// Cause is the changed service in which the gate or a failed step has found the fault; "" if none is known.
	Cause string `json:"cause,omitempty"`
}

// TemplateStatus identifies the state of a template that the controller has read.
type TemplateStatus struct {
	Name       string `json:"name"`
	Generation int64  `json:"generation"`
	Service    string `json:"service"`
	Version    string `json:"version"`
}

// ChannelList is a list of channels.
type ChannelList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []Channel `json:"items"`
}

// AddToScheme registers the types of this package.
func AddToScheme(s *runtime.Scheme) error {
	version := schema.GroupVersion{Group: Group, Version: "v1alpha1"}
	s.AddKnownTypes(version, &Channel{}, &ChannelList{})
	metav1.AddToGroupVersion(s, version)
	return nil
}
