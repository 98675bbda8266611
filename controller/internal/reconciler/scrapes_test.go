package reconciler

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestServiceMonitorThatWouldSeeOneColorIsNamed(t *testing.T) {
	const api = "selector: {matchLabels: {name: api}}, endpoints: [{port: http}]"
	for name, c := range map[string]struct {
		namespace, spec string
		want            bool
	}{
		"the Service of the callers": {namespace, api, true},
		"a port of the pods":         {namespace, "selector: {matchLabels: {name: api}}, endpoints: [{targetPort: 9090}]", true},
		"all namespaces":             {"monitoring", api + ", namespaceSelector: {any: true}", true},
		"a listed namespace":         {"monitoring", api + ", namespaceSelector: {matchNames: [shop]}", true},
		"another namespace":          {"monitoring", api, false},
		"a port that it lacks":       {namespace, "selector: {matchLabels: {name: api}}, endpoints: [{port: admin}]", false},
		"a Service for metrics":      {namespace, "selector: {matchLabels: {name: metrics}}, endpoints: [{port: http}]", false},
		"both Services":              {namespace, "selector: {matchExpressions: [{key: name, operator: Exists}]}, endpoints: [{port: http}]", false},
	} {
		f := newNetworkFixture(t, kubedns.UnroutedSection, `{}`)
		for _, service := range []*corev1.Service{f.service("api"), f.service("metrics")} {
			service.Labels, service.Spec.Ports[0].Name = map[string]string{"name": service.Name}, "http"
			must(t, f.client.Update(t.Context(), service))
		}
		var monitor unstructured.Unstructured
		text := "{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: m, namespace: " + c.namespace + "}, spec: {" + c.spec + "}}"
		must(t, yaml.Unmarshal([]byte(text), &monitor))
		must(t, f.client.Create(t.Context(), &monitor))
		f.reconciler.monitors.last.Store(nil)
		got := meta.FindStatusCondition(f.reconcile().Conditions, v1alpha1.ConditionUnscraped)
		if (got.Status != metav1.ConditionFalse) != c.want || strings.Contains(got.Message, c.namespace+"/m through Service api") != c.want {
			t.Errorf("%s: got %+v, want the monitor in it: %t", name, got, c.want)
		}
		f.publishStep(sdk.Active, 0, sdk.Registered, sdk.Full)
		f.checkSelectedColor("api", "green")
	}
}
