package weight

import (
	"slices"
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
