package plan_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	archived "gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
)

// TestBothYAMLLibrariesDecodeSeries decodes as a program does that uses a YAML library instead of [plan.Parse].
func TestBothYAMLLibrariesDecodeSeries(t *testing.T) {
	for _, form := range seriesForms {
		if strings.HasPrefix(form, "!!") && form != "!!str 5" {
			continue // the successor applies such a tag before it calls UnmarshalText
		}
		for _, field := range []string{"ramp:\n  steps: ", "deploy:\n  batches:\n    sizes: "} {
			text := []byte(planHead + field + form + "\n")
			var want, got plan.Plan
			wantErr, err := archived.Unmarshal(text, &want), yaml.Unmarshal(text, &got)
			if (err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, want) {
				t.Errorf("%q: got %+v, %v; the archived library gives %+v, %v", field+form, got, err, want, wantErr)
			}
		}
	}
	var p plan.Plan
	err := archived.Unmarshal([]byte("{ramp: {steps: fifths}, drain: {steps: [5]}, deploy: {batches: {sizes: '1, 25%'}}}"), &p)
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
