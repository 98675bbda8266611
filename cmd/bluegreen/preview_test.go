package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPlan(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		file := writePlanFile(t, manualPlan)
		if out := d.mustRun("plan " + file); !strings.Contains(out, "uses only the file, not the running processes: channel checkout: no such channel") {
			t.Errorf("got\n%s", out)
		}
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("settings --jitter-max 5s") // otherwise a release of five processes has no random delay
		if out := d.mustRun("plan " + file); !strings.Contains(out, "order, payment is not measured yet") || strings.Contains(out, "too low") {
			t.Errorf("want unknown traffic in a new channel, got\n%s", out)
		}
		checkContainsAll(t, d.mustRun("plan --verbose "+file), "\n2   baseline: ", "  last watch: ", "assumes that a deployment takes ")
		<-time.After(3 * time.Minute)
		if out := d.mustRun("plan " + file); strings.Count(out, "\n") > 30 || !regexp.MustCompile(`(?s)^apply would begin.*\nrisks\n.*\nduration: .*\nPHASE `).MatchString(out) {
			t.Errorf("want the outlook, the risks, the duration and the phases on one screen, got\n%s", out)
		}
		out := d.mustRun("plan --verbose " + file)
		for _, want := range []string{"for an operator (3 times)", "or ask an operator", "drained after", "hold 1m0s", "drain.hold: 0s is shorter than", "send up to 0.99%", "before the step: headroom\n", "  split, health\n", "too low for the health gate"} {
			if !strings.Contains(out, want) {
				t.Errorf("want %q in\n%s", want, out)
			}
		}
		if strings.Contains(out, "uses only the file, not the running processes") {
			t.Errorf("the preview has not read the running processes:\n%s", out)
		}
		if out := d.mustRun("plan --offline " + file); !strings.Contains(out, "uses only the file, not the running processes: --offline") {
			t.Errorf("got\n%s", out)
		}
		var got struct {
			Steps    []json.RawMessage
			Forecast preview.Forecast
		}
		if err := json.Unmarshal([]byte(d.mustRun("plan -o json "+file)), &got); err != nil || len(got.Steps) != len(got.Forecast.Steps) || got.Forecast.People != 3 {
			t.Errorf("got %+v, %v", got, err)
		}
		if out := d.mustRun("plan -o yaml " + file); !strings.Contains(out, "\n  channel: checkout\n") {
			t.Errorf("got\n%s", out)
		}
	})
}

func TestLintPlan(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.expectExit("lint "+writePlanFile(t, strings.Replace(manualPlan, "first: blue", "first: red", 1)), exit.ProblemsFound, "problem: ", "line 4: first")
		if out := d.mustRun("lint " + writePlanFile(t, manualPlan)); !strings.Contains(out, "notice: ") || !strings.Contains(out, "drain.hold: ") {
			t.Errorf("got\n%s", out)
		}
		d.expectExit("lint a -f b", exit.Usage, "want one file")
	})
}

func TestSimulate(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		file := writePlanFile(t, manualPlan)
		out := d.mustRun("simulate --services order,payment --key user-id --requests 2000 --users 100 " + file)
		for _, want := range []string{"share blue=1 green=99", "2000 requests per document, 100 users", "0 crossings"} {
			if !strings.Contains(out, want) {
				t.Errorf("want %q in\n%s", want, out)
			}
		}
		d.expectExit("simulate "+file, exit.Failed, "no such channel")
		d.mustRun("channel create checkout --services order,payment")
		traffic := filepath.Join(t.TempDir(), "traffic.jsonl")
		if err := os.WriteFile(traffic, []byte("{\"seed\": 1}\n{\"seed\": 4000000000, \"calls\": [\"stock\", \"order\"]}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		var got preview.Outcome
		if err := json.Unmarshal([]byte(d.mustRun("simulate -o json --traffic "+traffic+" "+file)), &got); err != nil || got.Requests != 2 || got.Crossings != 0 {
			t.Errorf("got %+v, %v", got, err)
		}
		if err := os.WriteFile(traffic, []byte("{\"sed\": 1}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		d.expectExit("simulate --traffic "+traffic+" "+file, exit.Failed, traffic+": line 1: ", "did you mean seed?")
		d.mustRun("activate checkout")
		ids, rules := filepath.Join(t.TempDir(), "ids"), filepath.Join(t.TempDir(), "gray.yaml")
		for path, text := range map[string]string{
			ids: "ann\n", rules: "entry: [{name: staff, color: blue, when: [{attribute: user, list: staff}]}]\n", traffic: "{\"seed\": 2147483648, \"attributes\": {\"user\": \"ann\"}}\n",
		} {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		d.mustRun("list put staff " + ids + " --owner ann --expires 2026-12-24")
		d.mustRun("gray set checkout " + rules)
		d.mustRun("finish checkout")
		blue := func(flags string) int {
			t.Helper()
			var got preview.Outcome
			if err := json.Unmarshal([]byte(d.mustRun("simulate -o json --traffic "+traffic+" "+flags+" "+file)), &got); err != nil {
				t.Fatal(err)
			}
			return got.Steps[0].Got.Blue
		}
		if before, after, other := blue("--at 2026-12-23"), blue("--at 2026-12-24"), blue("--at 2026-12-24 --list staff="+ids); before != 1 || after != 0 || other != 1 {
			t.Errorf("ann is on blue %d times before the list expires, %d after, %d with another list; want 1, 0, 1", before, after, other)
		}
		d.expectExit("simulate --list staff "+file, exit.Usage, "want name=file")
		d.expectExit("simulate --at noon "+file, exit.Usage, "--at")
		d.expectExit("simulate --requests 0 "+file, exit.Usage, "--requests 0")
		d.expectExit("simulate --key a "+file, exit.Usage, "--key needs --services")
	})
}

// PlainWeight returns the weights that processes write to the registry.
func TestPreviewWeightMatchesRegistryWeight(t *testing.T) {
	for blue := range 30 {
		for green := range 30 {
			if blue+green == 0 {
				continue
			}
			ch := &sdk.Channel{Name: "c", State: sdk.Active, Services: []string{"order"}, Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.Both(sdk.Full)}
			rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{ch})
			for _, c := range sdk.Colors {
				want := registry.Wanted(rules, sdk.Identity{Service: "order", Color: c}, registry.FullWeight).MetaWeight
				if got := preview.PlainWeight(ch, c); got != want {
					t.Errorf("%d:%d %s: got %d, want %d", blue, green, c, got, want)
				}
			}
		}
	}
}
