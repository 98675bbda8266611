package cluster

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/selection"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// renderDeployment returns the Deployment of a colour. template is nil if it is deleted.
func (s *Scope) renderDeployment(t Target, template *Deployment, total int32) *appsv1.Deployment {
	r := t.Revision
	labels := map[string]string{v1alpha1.LabelChannel: s.Channel, v1alpha1.LabelColor: t.Color.String(), v1alpha1.LabelDeployment: r.Deployment}
	d := &appsv1.Deployment{
		Name: ColorName(r.Deployment, t.Color), Namespace: s.Namespace, Labels: labels,
		Annotations: map[string]string{
			annotationService: r.Service, annotationVersion: r.Version, annotationTotal: strconv.Itoa(int(total)),
			annotationCapacity: t.Scale.Capacity.Of(t.Color).String(),
		},
		Spec: *r.Spec.DeepCopy(),
	}
	if t.Scale.IsIdle {
		d.Annotations[annotationCapacity] = capacityIdle
	}
	if t.IsAdopting {
		d.Annotations[annotationAdopting] = "true"
	}
	if t.BypassesRelease {
		d.Annotations[annotationBypass] = "true"
	}
	inherited := r.Labels
	if template != nil { // these fields are not part of a version
		d.Spec.Strategy, d.Spec.MinReadySeconds = *template.Spec.Strategy.DeepCopy(), template.Spec.MinReadySeconds
		inherited = template.Labels
	}
	inheritLabels(d, inherited)
	d.Spec.Replicas = new(decision.Replicas(total, t.Scale.Capacity, t.Scale.IsIdle).Of(t.Color))
	d.Spec.RevisionHistoryLimit = new(int32(0))
	d.Spec.Selector.MatchLabels = mergeLabels(d.Spec.Selector.MatchLabels, labels)
	d.Spec.Template.Labels = mergeLabels(d.Spec.Template.Labels, labels)
	selection.AdaptPlacement(&d.Spec.Template)
	for _, c := range revision.Containers(&d.Spec.Template.Spec) {
		c.Env = s.containerEnv(c.Env, r.Imported[c.Name], t.Color, r.Version)
	}
	return d
}

func mergeLabels(labels, more map[string]string) map[string]string {
	all := maps.Clone(more)
	for key, value := range labels {
		if _, isOurs := all[key]; !isOurs {
			all[key] = value
		}
	}
	return all
}

// containerEnv returns the variables of a container. Those of the controller come first, so that the
// others can refer to them. The container's own and imported variables replace the controller's settings.
func (s *Scope) containerEnv(own []corev1.EnvVar, imported []string, color sdk.Color, version string) []corev1.EnvVar {
	env := []corev1.EnvVar{{Name: sdk.EnvColor, Value: color.String()}, {Name: sdk.EnvVersion, Value: version}}
	for _, v := range s.Env {
		if !slices.Contains(imported, v.Name) && !slices.ContainsFunc(own, func(o corev1.EnvVar) bool { return o.Name == v.Name }) {
			env = append(env, v)
		}
	}
	return append(env, slices.DeleteFunc(own, func(v corev1.EnvVar) bool { return v.Name == sdk.EnvVersion })...)
}

// isEdited reports whether the pod template of a colour has lost a part of its revision. It ignores
// additions, such as the annotation of "kubectl rollout restart". It also ignores all that depends on the
// version or the settings of the controller, so that these never restart a pod.
func isEdited(d *Deployment, r *revision.Revision, images digests) bool {
	want, have := r.Spec.Template.DeepCopy(), d.Spec.Template.DeepCopy()
	for _, pod := range []*corev1.PodTemplateSpec{want, have} {
		images.pin(&pod.Spec)
		pod.Spec.Affinity, pod.Spec.TopologySpreadConstraints = nil, nil
		maps.DeleteFunc(pod.Labels, func(key, _ string) bool { return strings.HasPrefix(key, v1alpha1.Group+"/") })
		for _, c := range revision.Containers(&pod.Spec) {
			c.Env = slices.DeleteFunc(c.Env, func(v corev1.EnvVar) bool { return revision.IsSDKVariable(v.Name) })
		}
	}
	return !equality.Semantic.DeepDerivative(want, have)
}

// HasOutdatedSettings reports whether a colour runs the revision with other variables of the SDK than
// the controller would give it now. d may be nil.
func (s *Scope) HasOutdatedSettings(d *Deployment, color sdk.Color, r *revision.Revision) bool {
	variables := func(pod *corev1.PodTemplateSpec) map[string]string {
		values := map[string]string{}
		for _, v := range revision.MainContainer(r.Deployment, pod.Annotations, &pod.Spec).Env {
			if revision.IsSDKVariable(v.Name) {
				values[v.Name] = v.Value
			}
		}
		return values
	}
	return d.Version() == r.Version &&
		!maps.Equal(variables(&d.Spec.Template), variables(&s.renderDeployment(Target{Color: color, Revision: r}, nil, 0).Spec.Template))
}

// trackingDomains lists the domains of the labels by which deployment tools find objects to prune.
var trackingDomains = []string{"argocd.argoproj.io/", "toolkit.fluxcd.io/", "applyset.kubernetes.io/", "kapp.k14s.io/"}

// inheritLabels gives an object of the controller the labels of a template, which a policy may require.
func inheritLabels(o metav1.Object, template map[string]string) {
	inherited := maps.Clone(template)
	maps.DeleteFunc(inherited, func(key, _ string) bool {
		return slices.ContainsFunc(trackingDomains, func(domain string) bool { return strings.Contains(key, domain) })
	})
	o.SetLabels(mergeLabels(inherited, o.GetLabels()))
	if len(inherited) > 0 { // Argo CD can track by any label, such as app.kubernetes.io/instance
		o.SetAnnotations(mergeLabels(o.GetAnnotations(), map[string]string{
			"argocd.argoproj.io/compare-options": "IgnoreExtraneous", "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
		}))
	}
}
