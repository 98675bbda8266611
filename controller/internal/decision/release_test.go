package decision

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	oldCode = Code{"order": "v1", "stock": "v1"}
	newCode = Code{"order": "v2", "stock": "v1"}
)

func newChannelWithPlan(planJSON string) *v1alpha1.Channel {
	return &v1alpha1.Channel{
		Namespace: "shop", Name: "checkout",
		Spec: v1alpha1.ChannelSpec{Plan: &runtime.RawExtension{Raw: []byte(planJSON)}},
	}
}

func newProgress(t *testing.T) *Progress {
	t.Helper()
	return newProgressOf(t, "r1", Change{From: oldCode, To: newCode})
}

func newProgressOf(t *testing.T, name string, c Change) *Progress {
	t.Helper()
	text, err := PlanText(newChannelWithPlan(`{"ramp": {"steps": [10, 50], "hold": "1m"}}`), name, c)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	progress := &Progress{Plan: p}
	progress.setState(record.New(p).Begin())
	return progress
}

func (p *Progress) setState(s record.State) {
	m := record.New(p.Plan)
	p.State, p.Colors, p.Possible = s, m.Code(s), nil
	for _, in := range record.OperatorInputs {
		if _, err := m.Next(s, in, record.Conditions{}); err == nil {
			p.Possible = append(p.Possible, in)
		}
	}
}

func (p *Progress) applyInput(in record.Input) {
	if next, err := record.New(p.Plan).Next(p.State, in, record.Conditions{}); err == nil {
		p.setState(next)
	}
}

// newProgressInPhase returns a release at the start of a phase, or a completed one for "", after the inputs.
func newProgressInPhase(t *testing.T, phase plan.Phase, inputs ...record.Input) *Progress {
	t.Helper()
	return newProgress(t).advanceTo(phase, inputs...)
}

func (p *Progress) advance() {
	if p.State.Status == record.Running || p.State.Status == record.Aborting {
		p.applyInput(record.Done)
	} else {
		p.applyInput(record.Continue)
	}
}

func (p *Progress) advanceTo(phase plan.Phase, inputs ...record.Input) *Progress {
	for p.IsRunning() && p.Step().Phase != phase {
		p.advance()
	}
	for _, in := range inputs {
		p.applyInput(in)
	}
	return p
}

func TestChangeListsChangedAddedAndRemovedServices(t *testing.T) {
	from, to := Code{"a": "1", "b": "1", "c": "1"}, Code{"a": "1", "b": "2", "d": "1"}
	got := ChangeOf(Situation{Colors: sdk.Both(from)}, to, &sdk.Channel{Services: []string{"a", "b", "c"}}, sdk.Blue)
	if want := (Change{from, to, []string{"b"}, []string{"d"}, []string{"c"}, nil, false}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// applyStepToChannel changes the channel as the present step, or an abort, does.
func (p *Progress) applyStepToChannel(ch *sdk.Channel) {
	switch step := p.Step(); {
	case p.State.Status == record.Aborting:
		ch.Share = sdk.PerColor[int]{Green: 1}
	case step.Kind == plan.Activate:
		ch.State = sdk.Active
	case step.Kind == plan.Share:
		ch.Share = step.Share
	case step.Kind == plan.Close, step.Kind == plan.Withdraw:
		ch.Share = sdk.PerColor[int]{}.With(step.Color.Other(), 1)
	case step.Kind == plan.Finish:
		ch.State, ch.Share = sdk.Idle, sdk.Both(1)
	}
}

func TestCapacityCoversTheTrafficBeforeAndAfterEachPublish(t *testing.T) {
	inputs := []record.Input{record.Continue, record.Continue, record.Continue, record.Retry, record.Resume, record.Pause, record.Fail, record.Abort, record.GiveUp, record.Rollback}
	for seed := range uint64(300) {
		random, p := rand.New(rand.NewPCG(seed, 0)), newProgress(t)
		ch := &sdk.Channel{State: sdk.Idle, Share: sdk.Both(1)}
		for i := 0; i < 200 && p.IsRunning(); i++ {
			if s := p.State.Status; s != record.Running && s != record.Aborting || random.IntN(12) == 0 {
				p.applyInput(inputs[random.IntN(len(inputs))])
				continue
			}
			before, capacity := TrafficOf(ch), CapacityOf(ch, p)
			p.applyStepToChannel(ch)
			if maxCapacity(capacity, maxCapacity(before, TrafficOf(ch))) != capacity {
				t.Fatalf("seed %d, %+v: capacity %v does not cover the change from %v to %v", seed, p.State, capacity, before, TrafficOf(ch))
			}
			if maps.Equal(p.CodeOf(sdk.Green), oldCode) && !p.State.Rollback && capacity.Green != Whole {
				t.Fatalf("seed %d, %+v: the old code has %v and cannot take everything back", seed, p.State, capacity.Green)
			}
			p.applyInput(record.Done)
		}
	}
}

func TestWitnessOpensWithTheCapacityForAllTraffic(t *testing.T) {
	p := newProgressInPhase(t, plan.Balancing, record.Witness, record.Done, record.Done)
	ch := &sdk.Channel{State: sdk.Active, Share: sdk.PerColor[int]{Blue: 1}}
	if got := CapacityOf(ch, p); p.Step().Kind != plan.Open || got != sdk.Both(Whole) || !maps.Equal(p.CodeOf(sdk.Green), oldCode) {
		t.Errorf("%s: got the capacity %v and the code %v, want the old code for the whole load", p.Step(), got, p.CodeOf(sdk.Green))
	}
}

func TestReplicasFollowTheTraffic(t *testing.T) {
	p, ch := newProgress(t), &sdk.Channel{State: sdk.Idle, Share: sdk.Both(1)}
	var got []string
	for ; p.IsRunning(); p.applyInput(record.Done) {
		n := Replicas(10, CapacityOf(ch, p), false)
		if pods := fmt.Sprintf("%d+%d", n.Blue, n.Green); len(got) == 0 || got[len(got)-1] != pods {
			got = append(got, pods)
		}
		p.applyStepToChannel(ch)
		p.applyInput(record.Continue)
	}
	if got, want := strings.Join(got, " "), "5+10 1+10 5+10 10+10 10+1 10+5 5+5"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestIdleColorsSplitTheTotalReplicas(t *testing.T) {
	for total, want := range map[int32]sdk.PerColor[int32]{0: {}, 1: sdk.Both[int32](1), 2: sdk.Both[int32](1), 5: {Blue: 3, Green: 2}} {
		if got := Replicas(total, CapacityOf(nil, nil), true); got != want {
			t.Errorf("%d replicas: got %v, want %v", total, got, want)
		}
	}
}

func TestPlanErrorsNameTheChannelField(t *testing.T) {
	for text, want := range map[string]string{
		`{"ramp": {"steps": [50, 10]}}`:  "spec.plan.ramp.steps[1]: ",
		`{"deploy": {"command": "env"}}`: "spec.plan.deploy.command: remove this field",
		`{"channel": "other"}`:           "spec.plan.channel: remove this field",
		`{"deploy": 1}`:                  "spec.plan.deploy: ",
	} {
		if _, err := ParsePlan(newChannelWithPlan(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %s…", text, err, want)
		}
	}
}

func TestRevertHasNoLoadTestButKeepsAManualDrain(t *testing.T) {
	for text, want := range map[string]plan.Ramp{
		`{}`: {Steps: plan.Percents{2500}},
		`{"drain": {"steps": [40, 10], "hold": "5m"}}`: {Steps: plan.Percents{2500}},
		`{"drain": {"steps": [40], "manual": true}}`:   {Steps: plan.Percents{4000}, Manual: true},
	} {
		generated, err := PlanText(newChannelWithPlan(text), "r1", Change{From: newCode, To: oldCode, SkipsLoadTest: true})
		if err != nil {
			t.Fatal(err)
		}
		if p, err := plan.Parse(generated); err != nil || !reflect.DeepEqual(p.Drain, want) {
			t.Errorf("%s: got %+v and the error %v, want the drain %+v", text, p, err, want)
		}
	}
}

func TestOffKeyConvertedByKubectlDisablesGate(t *testing.T) {
	p, err := ParsePlan(newChannelWithPlan(`{"ramp": {"steps": [50]}, "gates": [{"name": "split", "split": {"false": true}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range p.Gates {
		if g.Split != nil && !g.Split.Off {
			t.Errorf("got the gate %+v, want it off", g)
		}
	}
}
