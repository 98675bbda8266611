package verdict

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestEveryGateKindIsEvaluated fails for a new kind of gate that package plan or Check does not know.
func TestEveryGateKindIsEvaluated(t *testing.T) {
	unavailable := errors.New("unavailable")
	k := &Evaluator{
		Reports:  func(context.Context, string) ([]sdk.Report, error) { return nil, unavailable },
		Document: func(context.Context, string) (*sdk.Channel, error) { return nil, unavailable },
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	gates := []plan.Gate{{Name: "Command", Command: "true"}, {Name: "URL", URL: "http://127.0.0.1:1"}}
	for f := range reflect.TypeFor[plan.Gate]().Fields() {
		if f.Type.Kind() == reflect.Pointer && f.Name != "Health" { // a Monitor checks that one
			g := plan.Gate{Name: f.Name}
			reflect.ValueOf(&g).Elem().FieldByIndex(f.Index).Set(reflect.New(f.Type.Elem()))
			gates = append(gates, g)
		}
	}
	for _, g := range gates {
		if a := k.Check(ended, &g, Subject{}); strings.Contains(a.Text.String(), "has no condition") {
			t.Errorf("kind %s is not evaluated: %s", g.Name, a.Text)
		}
	}
	if a := k.Check(ended, &plan.Gate{}, Subject{}); !strings.Contains(a.Text.String(), "has no condition") {
		t.Errorf("a gate without a kind: got %q", a.Text)
	}
}
