package plan_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
)

// TestYAMLLibraryDecodesSeries decodes as a program does that uses the library instead of [plan.Parse].
func TestYAMLLibraryDecodesSeries(t *testing.T) {
	var p plan.Plan
	err := yaml.Unmarshal([]byte("{ramp: {steps: fifths}, drain: {steps: [5]}, deploy: {batches: {sizes: '1, 25%'}}}"), &p)
	if err != nil || len(p.Ramp.Steps) != 4 || len(p.Drain.Steps) != 1 || len(p.Deploy.Batches.Sizes) != 2 {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestSeriesAreReadFromJSONArrays(t *testing.T) {
	var got struct {
		Steps plan.Percents
		Sizes batch.Sizes
	}
	err := json.Unmarshal([]byte(`{"steps": ["5", "50%"], "sizes": ["1", "25%"]}`), &got)
	if err != nil || !reflect.DeepEqual(got.Steps, plan.Percents{500, 5000}) || !reflect.DeepEqual(got.Sizes, batch.Sizes{{N: 1}, {N: 25, Percent: true}}) {
		t.Errorf("got %+v, %v", got, err)
	}
}
