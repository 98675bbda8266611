package plan_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const planWithStages = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: ./deploy.sh}
ramp: {steps: [10], hold: 2m}
gates: [{name: errors, command: ./errors.sh}]
stages:
- name: pre-production
  nacos: {namespace: pre}
  ramp: {steps: [50]}
  gates: []
- name: production
  manual: true
  deploy: {command: ./deploy-production.sh, timeout: 1h}
`

func TestStageOverridesPlanFields(t *testing.T) {
	p, err := plan.Parse(planWithStages)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(p.StageNames(), " "); got != "pre-production production" {
		t.Errorf("stages %q", got)
	}
	type view struct {
		stage, command string
		timeout, hold  time.Duration
		first          plan.Percent
		gates          string
	}
	for _, want := range []view{
		{"pre-production", "./deploy.sh", plan.DefaultDeployTimeout, plan.AutoHold, 5000, "headroom split health"},
		{"production", "./deploy-production.sh", time.Hour, 2 * time.Minute, 1000, "errors headroom split health"},
	} {
		q, err := p.At(want.stage)
		if err != nil {
			t.Fatal(err)
		}
		var gates []string
		for _, g := range q.Gates {
			gates = append(gates, g.Name)
		}
		got := view{q.Stage, q.Deploy.Command, q.Deploy.Timeout, q.Ramp.Hold, q.Ramp.Steps[0], strings.Join(gates, " ")}
		if got != want || q.Channel != "checkout" || len(q.Stages) != 0 {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	for _, name := range []string{"", "prod"} {
		if _, err := p.At(name); !errors.Is(err, plan.ErrStage) || !strings.Contains(err.Error(), `["pre-production" "production"]`) {
			t.Errorf("stage %q: %v", name, err)
		}
	}
	one, err := plan.ParseStage(planWithoutGates, "")
	if err != nil || one.Stage != "" {
		t.Errorf("without stages: %v", err)
	}
	if _, err := plan.ParseStage(planWithoutGates, "production"); !errors.Is(err, plan.ErrStage) {
		t.Errorf("without stages: %v", err)
	}
}

func TestInvalidStagesAreRefused(t *testing.T) {
	for _, tt := range []struct{ from, to, want string }{
		{"name: production", "name: pre-production", "line 13: stages[1].name: invalid document: duplicate stage name \"pre-production\""},
		{"name: production", "name: a/b", "line 13: stages[1].name: "},
		{"{steps: [50]}", "{steps: [50, 20]}", "line 11: stages[0].ramp.steps[1]: "},
		{"ramp: {steps: [10], hold: 2m}", "ramp: {steps: [10], hold: -2m}", "line 6: ramp.hold: "},
		{"deploy: {command: ./deploy.sh}\n", "", "deploy: invalid document: want one of"},
		{"./deploy-production.sh, timeout: 1h", "x, manual: true", "line 15: stages[1].deploy: "},
		{"nacos: {namespace: pre}", "nacos: {namespace: pre, fromEnv: {PASSWORD: X}}", "stages[0].nacos.fromEnv.PASSWORD: "},
		{"  nacos: {namespace: pre}\n", "", "stages[1]: invalid document: has the same target as stage pre-production"},
		{"manual: true", "manul: true", "line 14"},
		{"name: production", "name: production\n  stages: []", "line 14"},
	} {
		_, err := plan.Parse(strings.Replace(planWithStages, tt.from, tt.to, 1))
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", tt.to, err, tt.want)
		}
		if err != nil && strings.Count(err.Error(), "\n") > 0 {
			t.Errorf("%s is said more than once:\n%v", tt.to, err)
		}
	}
}
