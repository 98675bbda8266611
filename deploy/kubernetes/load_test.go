package kubernetes

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	"k8s.io/kubernetes/pkg/apis/apps"
	_ "k8s.io/kubernetes/pkg/apis/apps/install"
	appsvalidation "k8s.io/kubernetes/pkg/apis/apps/validation"
	"k8s.io/kubernetes/pkg/apis/autoscaling"
	_ "k8s.io/kubernetes/pkg/apis/autoscaling/install"
	autoscalingvalidation "k8s.io/kubernetes/pkg/apis/autoscaling/validation"
	"k8s.io/kubernetes/pkg/apis/batch"
	_ "k8s.io/kubernetes/pkg/apis/batch/install"
	batchvalidation "k8s.io/kubernetes/pkg/apis/batch/validation"
	"k8s.io/kubernetes/pkg/apis/core"
	_ "k8s.io/kubernetes/pkg/apis/core/install"
	corevalidation "k8s.io/kubernetes/pkg/apis/core/validation"
	"k8s.io/kubernetes/pkg/apis/networking"
	_ "k8s.io/kubernetes/pkg/apis/networking/install"
	networkingvalidation "k8s.io/kubernetes/pkg/apis/networking/validation"
	"k8s.io/kubernetes/pkg/apis/policy"
	_ "k8s.io/kubernetes/pkg/apis/policy/install"
	policyvalidation "k8s.io/kubernetes/pkg/apis/policy/validation"
)

// manifestObject is one document of a manifest, as the API server would receive it.
type manifestObject struct {
	file string
	runtime.Object
}

// loadManifests reads all manifests and sets the defaults of the API server. Unknown and duplicate fields
// are errors.
func loadManifests(t *testing.T) (all []manifestObject) {
	t.Helper()
	files, err := filepath.Glob("*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(files, filepath.Join("..", "edge", "ingress.yaml")) {
		if file == "kustomization.yaml" {
			continue // only kubectl uses it
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range decodeManifest(t, file, raw) {
			all = append(all, manifestObject{file, o})
		}
	}
	return all
}

func decodeManifest(t *testing.T, file string, raw []byte) (all []runtime.Object) {
	t.Helper()
	strict := serializer.NewCodecFactory(legacyscheme.Scheme, serializer.EnableStrict).UniversalDeserializer()
	docs := yaml.NewDocumentDecoder(io.NopCloser(bytes.NewReader(raw)))
	buf := make([]byte, 1<<20)
	for {
		n, err := docs.Read(buf)
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		o, _, err := strict.Decode(buf[:n], nil, nil)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		legacyscheme.Scheme.Default(o)
		o.(metav1.Object).SetNamespace("shop") // as kubectl apply -n does
		all = append(all, o)
	}
}

// validateObject checks an object as the API server does when it is created.
func validateObject(o runtime.Object) (field.ErrorList, error) {
	group := o.GetObjectKind().GroupVersionKind().Group
	internal, err := legacyscheme.Scheme.ConvertToVersion(o, schema.GroupVersion{Group: group, Version: runtime.APIVersionInternal})
	if err != nil {
		return nil, err
	}
	switch x := internal.(type) {
	case *apps.Deployment:
		return appsvalidation.ValidateDeployment(x, corevalidation.GetValidationOptionsFromPodTemplate(&x.Spec.Template, nil)), nil
	case *autoscaling.HorizontalPodAutoscaler:
		return autoscalingvalidation.ValidateHorizontalPodAutoscaler(x, autoscalingvalidation.HorizontalPodAutoscalerSpecValidationOptions{MinReplicasLowerBound: 1}), nil
	case *policy.PodDisruptionBudget:
		return policyvalidation.ValidatePodDisruptionBudget(x, policyvalidation.PodDisruptionBudgetValidationOptions{}), nil
	case *batch.Job: // with the label that the server adds to each job
		if x.Spec.Selector == nil {
			x.Spec.Selector = &metav1.LabelSelector{MatchLabels: x.Spec.Template.Labels}
		}
		manual := true
		x.Spec.ManualSelector = &manual
		return batchvalidation.ValidateJobCreate(x, batchvalidation.JobValidationOptions{}), nil
	case *core.Service:
		return corevalidation.ValidateServiceCreate(x), nil
	case *networking.Ingress:
		return networkingvalidation.ValidateIngressCreate(x), nil
	}
	return nil, errors.New("no validation known for this kind")
}

// objectsOfType returns the objects of one kind.
func objectsOfType[T runtime.Object](all []manifestObject) (out []T) {
	for _, o := range all {
		if x, ok := o.Object.(T); ok {
			out = append(out, x)
		}
	}
	return out
}
