package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const manualPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25]}
deploy: {manual: true}
ramp: {steps: [1, 50], hold: 1m}
verify: {manual: true}
`

func writePlanFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "release.yaml")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// awaitStatus blocks until the status of the release contains the words.
func (d *testCLI) awaitStatus(words string) {
	d.t.Helper()
	for range 3600 {
		if _, out, _ := d.run("status checkout"); strings.Contains(out, words) {
			return
		}
		<-time.After(time.Second)
	}
	_, out, _ := d.run("status checkout")
	d.t.Fatalf("never %q:\n%s", words, out)
}

// TestApply runs a release by its plan. An operator does the deployments and the acceptance.
func TestApply(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		file := writePlanFile(t, manualPlan)
		d.mustRun("channel create checkout --services order,payment")
		if out := d.mustRun("plan -v " + file); !strings.Contains(out, "blue 1% and green 99%") || !strings.Contains(out, "hold 1m0s") {
			t.Errorf("plan shows\n%s", out)
		}
		d.expectExit("status checkout", exit.Failed, "no release")
		done := make(chan string, 1)
		go func() {
			code, out, errs := d.run("apply " + file)
			done <- fmt.Sprint("exit ", code, "\n", out, errs)
		}()
		d.awaitStatus("deploy to blue by hand")
		d.awaitStatus("r1 is waiting")
		d.expectExit("retry checkout", exit.Refused, "not allowed in the current state", "the release is waiting")
		d.Upgrade(sdk.Blue, "v2")
		d.mustRun("promote checkout")
		d.awaitStatus("r1 is holding")
		d.expectExit("override checkout headroom", exit.Usage, "--reason is missing")
		d.expectExit("override checkout headroom --reason why", exit.Refused, "has no gate \"headroom\"")
		d.mustRun("pause checkout")
		d.expectExit("promote checkout", exit.Refused, "paused")
		d.mustRun("resume checkout")
		d.mustRun("abort checkout --note slow")
		d.awaitStatus("r1 is aborted")
		d.expectExit("status checkout", exit.NeedsOperator, "because slow", "next: bluegreen rollback", "to release a fix")
		d.mustRun("retry checkout")
		d.awaitStatus("r1 is waiting")
		d.mustRun("promote checkout")
		d.Upgrade(sdk.Blue, "v3") // otherwise the faulty code would still be there
		<-time.After(10 * time.Minute)
		d.awaitStatus("accept blue")
		d.mustRun("promote checkout")
		<-time.After(10 * time.Minute)
		d.awaitStatus("r1 is waiting")
		d.Upgrade(sdk.Green, "v3")
		d.expectExit("abort checkout", exit.Refused, "with the old code, but needs", "bluegreen rollback checkout")
		d.mustRun("promote checkout")
		d.awaitStatus("r1 is completed")
		if got := <-done; !strings.HasPrefix(got, "exit 0") || !strings.Contains(got, "r1 is completed") {
			t.Error(got)
		}
		d.mustRun("status checkout -o json")
		d.expectExit("apply "+file, exit.OK, "still in force")
	})
}

func TestBadPlan(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		for text, want := range map[string]string{
			strings.Replace(manualPlan, "first: blue", "first: red", 1):              "line 4: first",
			strings.Replace(manualPlan, "[1, 50]", "[50, 1]", 1):                     "line 7: ramp.steps[1]: ",
			strings.Replace(manualPlan, "[25]", "[25, 30]", 1):                       "line 5: drain.steps[1]: ",
			strings.Replace(manualPlan, "manual: true}\nramp", "}\nramp", 1):         "line 6: deploy: ",
			strings.Replace(manualPlan, "hold: 1m", "holt: 1m", 1):                   "line 7: ramp.holt: ",
			strings.Replace(manualPlan, "[1, 50]", "tripling", 1):                    "line 7: ramp.steps: ",
			strings.Replace(manualPlan, "[1, 50]", "[1, 101]", 1):                    "line 7: ramp.steps[1]: ",
			manualPlan + "caps: {windows: [{days: [mo], from: '9', to: '17:00'}]}\n": "line 9: caps.windows[0]: ",
			"": "document is empty",
		} {
			d.expectExit("plan "+writePlanFile(t, text), exit.Failed, want)
		}
		d.expectExit("plan nowhere.yaml", exit.Failed, "nowhere.yaml")
		d.expectExit("plan", exit.Usage, "FILE is missing")
		d.expectExit("apply "+writePlanFile(t, manualPlan), exit.Failed, "no such channel")
	})
}
