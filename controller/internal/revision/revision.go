// Package revision freezes a Deployment, with the ConfigMaps and Secrets that it refers to, as one
// version of a service. Equal input gives the same version. The package does no I/O.
package revision

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Revision is one version of a service.
type Revision struct {
	Deployment string `json:"deployment"` // the name of the template
	Service    string `json:"service"`
	// Version is the tag of the image and a hash. The hash covers the pod template, the selector and
	// the content of the ConfigMaps and Secrets.
	Version string `json:"version"`
	// Spec refers to the copies of the ConfigMaps and Secrets.
	Spec appsv1.DeploymentSpec `json:"spec"`
	// Copies has the names of these copies.
	Copies []string `json:"copies,omitempty"`
	// Labels has the labels of the template. They are not part of the version.
	Labels map[string]string `json:"labels,omitempty"`
	// Imported lists, by container, the variables of the SDK that come from envFrom.
	Imported map[string][]string `json:"imported,omitempty"`
}

// Snapshot is a revision with the objects that its pods need.
type Snapshot struct {
	Revision
	Objects []client.Object // immutable copies of ConfigMaps and Secrets
	// NamesService means that the template names its service. Otherwise Service is the name of the Deployment.
	NamesService bool
}

// Take returns the present revision of a Deployment in a channel.
func Take(ch *v1alpha1.Channel, d *appsv1.Deployment, configs Configs) (Snapshot, error) {
	s := Snapshot{Deployment: d.Name, Labels: d.Labels, Spec: *d.Spec.DeepCopy()}
	s.Spec.Paused = false
	pod := &s.Spec.Template.Spec
	main := MainContainer(d.Name, s.Spec.Template.Annotations, pod)
	var err error
	if s.Service, err = serviceName(s.Spec.Template.Annotations[v1alpha1.AnnotationService], main); err != nil {
		return s, err
	}
	s.NamesService, s.Service, s.Imported = s.Service != "", cmp.Or(s.Service, d.Name), importedVariables(pod, configs)
	if err := checkVariables(pod); err != nil {
		return s, err
	}
	if s.Objects, err = copyConfigs(ch, pod, configs); err != nil {
		return s, err
	}
	for _, o := range s.Objects {
		s.Copies = append(s.Copies, o.GetName())
	}
	sum, err := hash(ch.Name, d.Name, s.Spec.Selector, s.Spec.Template)
	s.Version = imageTag(main.Image) + "-" + sum
	return s, err
}

// MainContainer returns the container that runs the service: the default container of kubectl, the
// one with the name of the Deployment, or the first one.
func MainContainer(deployment string, annotations map[string]string, pod *corev1.PodSpec) *corev1.Container {
	for _, name := range []string{annotations["kubectl.kubernetes.io/default-container"], deployment} {
		if i := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
			return &pod.Containers[i]
		}
	}
	return &pod.Containers[0] // the API server refuses a pod without containers
}

func serviceName(annotated string, main *corev1.Container) (string, error) {
	for _, v := range slices.Backward(main.Env) { // the last entry counts
		switch {
		case v.Name != sdk.EnvService:
		case v.Value == "" || strings.Contains(v.Value, "$("):
			return "", fmt.Errorf("container %s: %s needs a literal value, because the controller must know the name of the service", main.Name, v.Name)
		default:
			return strings.TrimSpace(v.Value), nil
		}
	}
	return annotated, nil
}

// checkVariables refuses a template that belongs to one colour or to a lane.
func checkVariables(pod *corev1.PodSpec) error {
	for _, c := range Containers(pod) {
		for _, v := range c.Env {
			if v.Name == sdk.EnvColor || v.Name == sdk.EnvLane {
				return fmt.Errorf("container %s sets %s; remove it, because the controller creates the Deployments of both colours from this template", c.Name, v.Name)
			}
		}
	}
	return nil
}

// Containers returns the init containers and the other containers of a pod.
func Containers(pod *corev1.PodSpec) (all []*corev1.Container) {
	for _, list := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		for i := range list {
			all = append(all, &list[i])
		}
	}
	return all
}

// maxTagLength is the number of characters of an image tag that a version contains.
const maxTagLength = 40

func imageTag(image string) string {
	image, _, _ = strings.Cut(image, "@")
	_, tag, _ := strings.Cut(image[strings.LastIndex(image, "/")+1:], ":") // a colon before the last slash is a port
	if tag == "" {
		return "untagged"
	}
	return tag[:min(len(tag), maxTagLength)]
}

// hashLength is the number of hexadecimal digits in a hash.
const hashLength = 10

func hash(values ...any) (string, error) {
	text, err := json.Marshal(values)
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])[:hashLength], err
}

// ObjectName returns the name of the ControllerRevision that stores a version.
func ObjectName(channel, version string) string {
	return "bluegreen-" + channel + "-" + version[strings.LastIndex(version, "-")+1:]
}
