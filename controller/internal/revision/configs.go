package revision

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// Configs reads the ConfigMap or Secret with the name into the object. It returns the error
// NotFound of the API if there is none.
type Configs func(name string, into client.Object) error

// configReference is a place in a pod that names a ConfigMap or a Secret.
type configReference struct {
	name       *string
	isSecret   bool
	isOptional *bool
}

// findConfigReferences returns the references in the environment and the volumes of a pod. Secrets for
// pulling images or mounting storage are not part of the code, and are left out.
func findConfigReferences(pod *corev1.PodSpec) (all []configReference) {
	for _, c := range Containers(pod) {
		for _, v := range c.Env {
			if from := v.ValueFrom; from != nil && from.ConfigMapKeyRef != nil {
				all = append(all, configReference{&from.ConfigMapKeyRef.Name, false, from.ConfigMapKeyRef.Optional})
			} else if from != nil && from.SecretKeyRef != nil {
				all = append(all, configReference{&from.SecretKeyRef.Name, true, from.SecretKeyRef.Optional})
			}
		}
		for _, from := range c.EnvFrom {
			if from.ConfigMapRef != nil {
				all = append(all, configReference{&from.ConfigMapRef.Name, false, from.ConfigMapRef.Optional})
			} else if from.SecretRef != nil {
				all = append(all, configReference{&from.SecretRef.Name, true, from.SecretRef.Optional})
			}
		}
	}
	for _, v := range pod.Volumes {
		switch {
		case v.ConfigMap != nil:
			all = append(all, configReference{&v.ConfigMap.Name, false, v.ConfigMap.Optional})
		case v.Secret != nil:
			all = append(all, configReference{&v.Secret.SecretName, true, v.Secret.Optional})
		case v.Projected != nil:
			for _, from := range v.Projected.Sources {
				if from.ConfigMap != nil {
					all = append(all, configReference{&from.ConfigMap.Name, false, from.ConfigMap.Optional})
				} else if from.Secret != nil {
					all = append(all, configReference{&from.Secret.Name, true, from.Secret.Optional})
				}
			}
		}
	}
	return all
}

// copyConfigs makes the pod refer to copies of its ConfigMaps and Secrets, and returns the copies.
func copyConfigs(ch *v1alpha1.Channel, pod *corev1.PodSpec, configs Configs) (copies []client.Object, err error) {
	for _, ref := range findConfigReferences(pod) {
		kind, copyOf := "ConfigMap", copyConfigMap
		if ref.isSecret {
			kind, copyOf = "Secret", copySecret
		}
		c, err := copyOf(ch, *ref.name, configs)
		switch {
		case apierrors.IsNotFound(err) && ref.isOptional != nil && *ref.isOptional:
		case apierrors.IsNotFound(err):
			return nil, fmt.Errorf("%s %s does not exist; create it, or mark the reference as optional", kind, *ref.name)
		case err != nil:
			return nil, fmt.Errorf("failed to copy %s %s: %w", kind, *ref.name, err)
		case c != nil:
			*ref.name = c.GetName()
			if !slices.ContainsFunc(copies, func(o client.Object) bool { return o.GetName() == c.GetName() }) {
				copies = append(copies, c)
			}
		}
	}
	return copies, nil
}

// copyConfigMap returns nil if the pods use the ConfigMap itself.
func copyConfigMap(ch *v1alpha1.Channel, name string, configs Configs) (client.Object, error) {
	var from corev1.ConfigMap
	// Kubernetes rotates the certificates in kube-root-ca.crt.
	if err := configs(name, &from); err != nil || !isTracked(&from, true) || name == "kube-root-ca.crt" {
		return nil, err
	}
	meta, err := metadataForCopy(ch.Name, &from, from.Data, from.BinaryData)
	return &corev1.ConfigMap{ObjectMeta: meta, Data: from.Data, BinaryData: from.BinaryData, Immutable: new(true)}, err
}

// copySecret returns nil if the pods use the Secret itself.
func copySecret(ch *v1alpha1.Channel, name string, configs Configs) (client.Object, error) {
	var from corev1.Secret
	if err := configs(name, &from); err != nil || !isTracked(&from, ch.Spec.Secrets != v1alpha1.SecretsLive) || from.Type == corev1.SecretTypeServiceAccountToken {
		return nil, err
	}
	// The hash is public. The UID keeps its readers from testing guesses of the content.
	meta, err := metadataForCopy(ch.Name, &from, from.UID, from.Type, from.Data)
	return &corev1.Secret{ObjectMeta: meta, Type: from.Type, Data: from.Data, Immutable: new(true)}, err
}

func isTracked(o client.Object, byDefault bool) bool {
	track := o.GetAnnotations()[v1alpha1.AnnotationTrack]
	return track == "true" || byDefault && track != "false"
}

// ChangedSecrets returns the Secrets of which a running revision has another copy than the snapshot.
func (s *Snapshot) ChangedSecrets(running *Revision) (names []string) {
	originalOf := func(name string) string { return name[:max(0, len(name)-len("-")-hashLength)] }
	for _, ref := range findConfigReferences(&running.Spec.Template.Spec) {
		used := *ref.name
		isReplaced := ref.isSecret && slices.Contains(running.Copies, used) && !slices.Contains(s.Copies, used)
		if isReplaced && slices.ContainsFunc(s.Copies, func(name string) bool { return originalOf(name) == originalOf(used) }) {
			names = append(names, originalOf(used))
		}
	}
	return names
}

// IsSDKVariable reports whether the name is that of an environment variable of the SDK.
func IsSDKVariable(name string) bool { return strings.HasPrefix(name, "BLUE_GREEN_") }

// importedVariables returns [Revision.Imported]. It skips unreadable objects, which [copyConfigs] reports.
func importedVariables(pod *corev1.PodSpec, configs Configs) map[string][]string {
	imported := map[string][]string{}
	for _, c := range Containers(pod) {
		for _, from := range c.EnvFrom {
			var keys []string
			if m := new(corev1.ConfigMap); from.ConfigMapRef != nil && configs(from.ConfigMapRef.Name, m) == nil {
				keys = slices.Sorted(maps.Keys(m.Data))
			} else if s := new(corev1.Secret); from.SecretRef != nil && configs(from.SecretRef.Name, s) == nil {
				keys = slices.Sorted(maps.Keys(s.Data))
			}
			for _, key := range keys {
				if IsSDKVariable(from.Prefix + key) {
					imported[c.Name] = append(imported[c.Name], from.Prefix+key)
				}
			}
		}
	}
	return imported
}

// maxCopyPrefixLength leaves room for the hash in the longest name of an object.
const maxCopyPrefixLength = 253 - len("-") - hashLength

func metadataForCopy(channel string, from client.Object, content ...any) (metav1.ObjectMeta, error) {
	name := from.GetName()
	sum, err := hash(channel, name, content)
	return metav1.ObjectMeta{
		Name:      strings.TrimRight(name[:min(len(name), maxCopyPrefixLength)], ".") + "-" + sum,
		Namespace: from.GetNamespace(),
		Labels:    map[string]string{v1alpha1.LabelChannel: channel},
	}, err
}
