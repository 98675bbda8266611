package session

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestFailedStepNamesOnlyServicesWithAFaultOfTheirOwn(t *testing.T) {
	change := decision.Change{From: decision.Code{"order": "v1", "price": "v1"}, To: decision.Code{"order": "v2"}}
	text, err := decision.PlanText(&v1alpha1.Channel{Namespace: "shop", Name: "checkout"}, "r1", change)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	opening := slices.IndexFunc(p.Steps(), func(s plan.Step) bool { return s.Kind == plan.Open })
	for name, c := range map[string]struct {
		pod     pods.Pod // of order
		refusal string   // of the removal of price
		want    []string
	}{
		"new pod is broken":       {pod: pods.Pod{Version: "v2", IsBroken: true}, want: []string{"order"}},
		"new pod starts again":    {pod: pods.Pod{Version: "v2", HasFailed: true}, want: []string{"order"}},
		"old pod is broken":       {pod: pods.Pod{Version: "v1", IsBroken: true}},
		"no node has room":        {pod: pods.Pod{Version: "v2", IsStuck: true}},
		"removed, but still used": {refusal: "order refers to it", want: []string{"price"}},
	} {
		v := &cluster.View{Services: map[string]*cluster.Service{"order": {Colors: sdk.Both(&cluster.Deployment{Pods: []pods.Pod{c.pod}})}}}
		s := &State{Record: &record.Record{}, Progress: &decision.Progress{Plan: p, State: record.State{Status: record.Failed, At: opening}}}
		s.Record.Facts.Differences = []difference.Difference{{Service: "price", Refusal: message.Text(c.refusal)}}
		if got := FaultyServices(v, s); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
