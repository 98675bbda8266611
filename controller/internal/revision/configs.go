package revision

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/api/v1alpha1"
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
func copyConfigs(channel string, pod *corev1.PodSpec, configs Configs) (copies []client.Object, err error) {
	for _, ref := range findConfigReferences(pod) {
		kind, copyOf := "ConfigMap", copyConfigMap
		if ref.isSecret {
			kind, copyOf = "Secret", copySecret
		}
		c, err := copyOf(channel, *ref.name, configs)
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
func copyConfigMap(channel, name string, configs Configs) (client.Object, error) {
	var from corev1.ConfigMap
	// Kubernetes rotates the certificates in kube-root-ca.crt.
	if err := configs(name, &from); err != nil || !isTracked(&from) || name == "kube-root-ca.crt" {
		return nil, err
	}
	meta, err := metadataForCopy(channel, &from, from.Data, from.BinaryData)
	return &corev1.ConfigMap{ObjectMeta: meta, Data: from.Data, BinaryData: from.BinaryData, Immutable: new(true)}, err
}

// copySecret returns nil if the pods use the Secret itself.
func copySecret(channel, name string, configs Configs) (client.Object, error) {
	var from corev1.Secret
	if err := configs(name, &from); err != nil || !isTracked(&from) || from.Type == corev1.SecretTypeServiceAccountToken {
		return nil, err
	}
	// The hash is public. The UID keeps its readers from testing guesses of the content.
	meta, err := metadataForCopy(channel, &from, from.UID, from.Type, from.Data)
	return &corev1.Secret{ObjectMeta: meta, Type: from.Type, Data: from.Data, Immutable: new(true)}, err
}

func isTracked(o client.Object) bool { return o.GetAnnotations()[v1alpha1.AnnotationTrack] != "false" }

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
