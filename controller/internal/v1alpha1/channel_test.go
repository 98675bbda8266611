package v1alpha1

import (
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

type openAPISchema struct {
	Properties map[string]openAPISchema
	Items      *openAPISchema
}

// The API server silently drops a field that the schema lacks.
func TestSchemaHasExactlyTheFieldsOfTheTypes(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/helm/bluegreen/crds/channel.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema openAPISchema }
			}
		}
	}
	if err := yaml.Unmarshal(text, &crd); err != nil {
		t.Fatal(err)
	}
	root := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties
	for goType, schema := range map[reflect.Type]openAPISchema{
		reflect.TypeFor[ChannelSpec]():      root["spec"],
		reflect.TypeFor[ChannelStatus]():    root["status"],
		reflect.TypeFor[TemplateStatus]():   *root["status"].Properties["templates"].Items,
		reflect.TypeFor[ServiceStatus]():    *root["status"].Properties["services"].Items,
		reflect.TypeFor[RejectedChange]():   *root["status"].Properties["rejected"].Items,
		reflect.TypeFor[metav1.Condition](): *root["status"].Properties["conditions"].Items,
	} {
		var want []string
		for field := range goType.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			want = append(want, name)
		}
		slices.Sort(want)
		if got := slices.Sorted(maps.Keys(schema.Properties)); !slices.Equal(got, want) {
			t.Errorf("the schema of %s has the fields %q, want %q", goType, got, want)
		}
	}
}

func TestDeepCopySharesNoMemory(t *testing.T) {
	newChannel := func() *Channel {
		return &Channel{
			Labels: map[string]string{"team": "shop"},
			Spec:   ChannelSpec{Deployments: []string{"order"}, Collect: &metav1.Duration{Duration: 1}, Plan: &runtime.RawExtension{Raw: []byte("{}")}},
			Status: ChannelStatus{Templates: []TemplateStatus{{Name: "order"}}, Blockers: []string{"blocker"}, Conditions: []metav1.Condition{{Type: ConditionReady}}},
		}
	}
	original := newChannel()
	c := original.DeepCopy()
	if !reflect.DeepEqual(c, original) {
		t.Fatalf("got the copy %+v, want %+v", c, original)
	}
	c.Labels["team"], c.Spec.Deployments[0], c.Spec.Collect.Duration, c.Spec.Plan.Raw[0] = "", "", 0, 0
	c.Status.Blockers[0], c.Status.Conditions[0].Type, c.Status.Templates[0].Name = "", "", ""
	if !reflect.DeepEqual(original, newChannel()) {
		t.Errorf("changes of the copy have changed the original to %+v", original)
	}
}
