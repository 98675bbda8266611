//go:build linux

package kubelet

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// environment contains the variables of a container, by name.
type environment map[string]string

var variableReference = regexp.MustCompile(`\$\$|\$\([^)]+\)`)

// expand replaces $(NAME) with the value of a defined variable, and $$ with $.
func (e environment) expand(text string) string {
	return variableReference.ReplaceAllStringFunc(text, func(reference string) string {
		if reference == "$$" {
			return "$"
		}
		if value, ok := e[reference[2:len(reference)-1]]; ok {
			return value
		}
		return reference
	})
}

func (e environment) toEnvList() []string {
	var list []string
	for name, value := range e {
		list = append(list, name+"="+value)
	}
	return list
}

func (w *worker) commandLine(image Image, env environment) []string {
	command := w.container.Command
	if len(command) == 0 {
		command = image.Entrypoint
	}
	args := slices.Concat(command, w.container.Args)
	for i, arg := range args {
		args[i] = env.expand(arg)
	}
	return args
}

func (w *worker) resolveEnv(ctx context.Context, image Image) (environment, error) {
	env := environment{"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/", "HOSTNAME": w.pod.Name, "POD_IP": w.pod.Status.PodIP}
	for _, variable := range slices.Concat(image.Env, w.Env) {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	for _, source := range w.container.EnvFrom {
		var data map[string]string
		var err error
		if ref := source.ConfigMapRef; ref != nil {
			data, err = w.readConfigMap(ctx, ref.Name, ref.Optional)
		} else {
			data, err = w.readSecret(ctx, source.SecretRef.Name, source.SecretRef.Optional)
		}
		if err != nil {
			return nil, err
		}
		for key, value := range data {
			env[source.Prefix+key] = value
		}
	}
	for _, variable := range w.container.Env {
		if variable.ValueFrom == nil {
			env[variable.Name] = env.expand(variable.Value)
		} else if err := w.resolveVariable(ctx, env, variable); err != nil {
			return nil, fmt.Errorf("failed to resolve variable %s: %w", variable.Name, err)
		}
	}
	return env, nil
}

// resolveVariable adds a variable with valueFrom to env.
func (w *worker) resolveVariable(ctx context.Context, env environment, variable corev1.EnvVar) (err error) {
	var data map[string]string
	var key string
	var optional *bool
	switch from := variable.ValueFrom; {
	case from.FieldRef != nil:
		env[variable.Name] = w.downwardAPIFields()[from.FieldRef.FieldPath]
		return nil
	case from.ConfigMapKeyRef != nil:
		key, optional = from.ConfigMapKeyRef.Key, from.ConfigMapKeyRef.Optional
		data, err = w.readConfigMap(ctx, from.ConfigMapKeyRef.Name, optional)
	case from.SecretKeyRef != nil:
		key, optional = from.SecretKeyRef.Key, from.SecretKeyRef.Optional
		data, err = w.readSecret(ctx, from.SecretKeyRef.Name, optional)
	default:
		return fmt.Errorf("unsupported valueFrom source %v", from)
	}
	if value, ok := data[key]; ok {
		env[variable.Name] = value
	} else if err == nil && (optional == nil || !*optional) {
		return fmt.Errorf("key %s does not exist in the ConfigMap or Secret", key)
	}
	return err
}

// downwardAPIFields returns the values of the downward API, by field path.
func (w *worker) downwardAPIFields() map[string]string {
	fields := map[string]string{
		"metadata.name": w.pod.Name, "metadata.namespace": w.pod.Namespace, "metadata.uid": string(w.pod.UID),
		"spec.nodeName": w.pod.Spec.NodeName, "status.podIP": w.pod.Status.PodIP,
	}
	for key, value := range w.pod.Labels {
		fields["metadata.labels['"+key+"']"] = value
	}
	for key, value := range w.pod.Annotations {
		fields["metadata.annotations['"+key+"']"] = value
	}
	return fields
}

func (w *worker) readConfigMap(ctx context.Context, name string, optional *bool) (map[string]string, error) {
	var configMap corev1.ConfigMap
	err := w.readObject(ctx, name, optional, &configMap)
	return configMap.Data, err
}

func (w *worker) readSecret(ctx context.Context, name string, optional *bool) (map[string]string, error) {
	var secret corev1.Secret
	err := w.readObject(ctx, name, optional, &secret)
	data := map[string]string{}
	for key, value := range secret.Data {
		data[key] = string(value)
	}
	return data, err
}

func (w *worker) readObject(ctx context.Context, name string, optional *bool, into client.Object) error {
	err := w.Client.Get(ctx, client.ObjectKey{Namespace: w.pod.Namespace, Name: name}, into)
	if optional != nil && *optional {
		return client.IgnoreNotFound(err)
	}
	return err
}
