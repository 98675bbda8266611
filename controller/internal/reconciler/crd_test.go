package reconciler

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// exampleOf returns a JSON value with all fields of a schema.
func exampleOf(schema map[string]any) any {
	if items, isList := schema["items"].(map[string]any); isList {
		return []any{exampleOf(items)}
	}
	value := map[string]any{}
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		value[name] = exampleOf(property.(map[string]any))
	}
	return value
}

func TestSampleHasEachFieldOfTheCRD(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/helm/bluegreen/crds/channel.yaml")
	must(t, err)
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema map[string]any }
			}
		}
	}
	must(t, yaml.Unmarshal(text, &crd))
	want := exampleOf(crd.Spec.Versions[0].Schema.OpenAPIV3Schema).(map[string]any)
	got, err := runtime.DefaultUnstructuredConverter.ToUnstructured(newSampleChannel(newFixture(t).object()))
	must(t, err)
	for _, part := range []string{"spec", "status"} {
		if missing := missingPaths(part, want[part], got[part]); len(missing) > 0 {
			t.Errorf("the sample lacks %q", missing)
		}
	}
}

func TestOutdatedCRDIsNamedUntilItIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, recorder, isOutdated := newIdleFixture(t), events.NewFakeRecorder(100), true
		f.reconciler.Events = recorder
		f.reconciler.Client = interceptor.NewClient(f.client.(client.WithWatch), interceptor.Funcs{
			SubResourcePatch: func(ctx context.Context, c client.Client, _ string, o client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
				err := c.Status().Patch(ctx, o, patch, options...)
				if ch, isChannel := o.(*v1alpha1.Channel); isChannel && isOutdated && len(ch.Status.Services) > 0 {
					ch.Status.InterruptedRelease, ch.Status.Services[0].Turn = "", ""
				}
				return err
			},
		})
		const want = "the CRD lacks status.interruptedRelease, status.services.turn"
		got := f.reconcileFor(2 * outdatedCRDInterval).Conditions
		if c := meta.FindStatusCondition(got, v1alpha1.ConditionOutdatedCRD); !meta.IsStatusConditionTrue(got, c.Type) || !strings.HasSuffix(c.Message, want) {
			t.Errorf("got %+v, want a true condition with %q", c, want)
		}
		isOutdated = false
		if got := f.reconcileFor(outdatedCRDInterval).Conditions; !meta.IsStatusConditionFalse(got, v1alpha1.ConditionOutdatedCRD) {
			t.Errorf("got the conditions %+v after the upgrade", got)
		}
		close(recorder.Events)
		var all []string
		for event := range recorder.Events {
			all = append(all, event)
		}
		if n := len(slices.DeleteFunc(slices.Clone(all), func(e string) bool { return !strings.Contains(e, want) })); n != 1 {
			t.Errorf("got the events %q, want one with %q", all, want)
		}
	})
}
