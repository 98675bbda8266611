package plan_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The plan in the documentation is valid.
func TestPlanInDocsIsValid(t *testing.T) {
	page, err := os.ReadFile("../../../docs/releases.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "```yaml\n")
	text, _, _ := strings.Cut(rest, "```")
	if text, err = plan.SetVersions(text, map[string]string{"stock": "1.10"}, ""); err != nil {
		t.Fatal(err)
	}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if p.Deploy.Versions["stock"] != "1.10" || p.Ramp.Hold != 30*time.Second || len(p.Ramp.Steps) != 7 {
		t.Errorf("read %+v", p)
	}
}

// The gates in the documentation are valid.
func TestGatesInDocsAreValid(t *testing.T) {
	page, err := os.ReadFile("../../../docs/gates.md")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for text := string(page); ; {
		_, rest, found := strings.Cut(text, "```yaml\n")
		if !found {
			break
		}
		block, after, _ := strings.Cut(rest, "```")
		text = after
		p, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {manual: true}\n" + block)
		if err != nil {
			t.Errorf("%v in\n%s", err, block)
			continue
		}
		n += len(p.Gates)
	}
	if n < 8 {
		t.Errorf("%d gates", n)
	}
}

func ExamplePlan_Steps() {
	p, err := plan.Parse(`
apiVersion: bluegreen/v1
channel: checkout
release: 2026-11-21-a
first: blue
deploy: {manual: true}
ramp: {steps: [0.5, 20], hold: 2m}
`)
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, s := range p.Steps() {
		fmt.Println(s.Phase, "|", s, "|", s.Hold)
	}
	// Output:
	// draining | activate | 0s
	// draining | close blue | 0s
	// deploying | deploy to blue by hand | 0s
	// deploying | code on blue | 0s
	// ramping | open blue | 0s
	// ramping | share blue=1 green=199 | 2m0s
	// ramping | share blue=1 green=4 | 2m0s
	// verifying | share blue=1 green=0 | 0s
	// verifying | promote blue | 0s
	// verifying | accept blue | 0s
	// verifying | close green | 0s
	// redeploying | deploy to green by hand | 0s
	// redeploying | code on green | 0s
	// balancing | open green | 0s
	// balancing | share blue=1 green=1 | 0s
	// balancing | finish | 0s
}

// The shares of each phase only rise or only fall.
func TestSharesMustBeMonotonic(t *testing.T) {
	for _, first := range sdk.Colors {
		p := &plan.Plan{First: first, Drain: plan.Ramp{Steps: plan.Percents{7500, 2500}}, Ramp: plan.Ramp{Steps: plan.Percents{1, 33, 5000, 9999}}, Balance: plan.Ramp{Steps: plan.Percents{1, 4999}}}
		last := map[plan.Phase]float64{plan.Draining: 1.1, plan.Ramping: -1, plan.Verifying: -1, plan.Balancing: 1.1}
		for _, s := range p.Steps() {
			if s.Kind != plan.Share {
				continue
			}
			of := float64(s.Share.Of(first)) / float64(s.Share.Blue+s.Share.Green)
			falls := s.Phase == plan.Draining || s.Phase == plan.Balancing
			if was := last[s.Phase]; falls && of >= was || !falls && of <= was {
				t.Errorf("%s first: %s: %s: %v after %v", first, s.Phase, s, of, was)
			}
			last[s.Phase] = of
		}
	}
}

func TestTimeWindowsLimitWhenStepsBegin(t *testing.T) {
	at := func(text string) time.Time {
		v, err := time.Parse("2006-01-02 15:04", text)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	day := condition.Window{Days: []string{"mon", "Tue"}, From: "09:00", To: "17:00"}
	night := condition.Window{Days: []string{"fri"}, From: "22:00", To: "02:00"}
	east := condition.Window{From: "09:00", To: "17:00", Zone: "Asia/Shanghai"}
	for _, tt := range []struct {
		window condition.Window
		at     string
		want   bool
	}{
		{day, "2026-11-23 09:00", true}, {day, "2026-11-23 08:59", false}, {day, "2026-11-23 17:00", false},
		{day, "2026-11-24 12:00", true}, {day, "2026-11-25 12:00", false},
		{night, "2026-11-27 21:59", false}, {night, "2026-11-27 22:00", true}, {night, "2026-11-28 01:59", true},
		{night, "2026-11-28 02:00", false}, {night, "2026-11-28 23:00", false}, {night, "2026-11-27 01:00", false},
		{east, "2026-11-23 01:00", true}, {east, "2026-11-23 09:00", false},
	} {
		if got := tt.window.Contains(at(tt.at)); got != tt.want {
			t.Errorf("%+v at %s: %v, want %v", tt.window, tt.at, got, tt.want)
		}
	}
	if !(plan.Caps{}).Open(time.Now()) {
		t.Error("without windows no step may begin")
	}
}

func FuzzParse(f *testing.F) {
	f.Add("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {manual: true}\nramp: {steps: doubling}\n")
	f.Add("ramp: {steps: [1, 2.55, 100%]}\ncaps: {windows: [{from: '1:2', to: x}]}")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := plan.Parse(text)
		if err != nil {
			return
		}
		for _, s := range p.Steps() {
			if s.Kind == plan.Share && (s.Share.Blue < 0 || s.Share.Green < 0 || s.Share.Blue+s.Share.Green == 0) {
				t.Errorf("share %+v", s.Share)
			}
		}
	})
}
