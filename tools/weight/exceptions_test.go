package weight

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	yaml3 "go.yaml.in/yaml/v3"
	yaml4 "go.yaml.in/yaml/v4"
)

// steps is written as a list or as a word, like the steps of a ramp in a plan.
type steps []int

func (*steps) UnmarshalText([]byte) error { return nil }

// TestYAML4RefusesTheStepsOfAPlan shows why the module stays with version 3.
func TestYAML4RefusesTheStepsOfAPlan(t *testing.T) {
	const list = "[5, 50]"
	var got steps
	if err := yaml3.Unmarshal([]byte(list), &got); err != nil || !slices.Equal(got, steps{5, 50}) {
		t.Errorf("version 3: got %v and the error %v, want %s", got, err, list)
	}
	if yaml4.Unmarshal([]byte(list), new(steps)) == nil {
		t.Error("version 4 reads the list now; move to it, and remove its exception from README.md")
	}
}

// TestFakeClientPredatesKubernetes138 shows why the controller stays with k8s.io 0.37. The interfaces of 0.38 have the
// types of structured-merge-diff 7, so the fake client that the reconciler's tests need would not compile.
func TestFakeClientPredatesKubernetes138(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-C", "../../controller", "-f", "{{.Imports}}", "sigs.k8s.io/controller-runtime/pkg/client/fake")
	list.Stderr = t.Output()
	imports, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(imports), "sigs.k8s.io/structured-merge-diff/v6/") {
		t.Error("the fake client has left structured-merge-diff 6; require the latest k8s.io, and remove its exception from README.md")
	}
}
