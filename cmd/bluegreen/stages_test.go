package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const stagedPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {manual: true}
ramp: {steps: [1], hold: 1m}
stages:
- name: pre
  channel: rehearsal
  ramp: {steps: [50], hold: 0s}
- name: production
  manual: true
`

// completeRelease completes a release with manual deployments.
func (d *testCLI) completeRelease(channel, version string) {
	d.t.Helper()
	for _, c := range sdk.Colors {
		for range 3600 {
			if _, out, _ := d.run("status " + channel); strings.Contains(out, "r1 is waiting") {
				break
			}
			<-time.After(time.Second)
		}
		d.Upgrade(c, version) // also the services of the other stage
		d.mustRun("promote " + channel)
	}
}

// The second stage begins only after the first one is completed with the same text and an operator
// starts it. Another process can run it.
func TestPlanStagesRunInOrder(t *testing.T) {
	tier.Slow(t)
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create rehearsal --services payment")
		d.mustRun("channel create checkout --services order")
		file := writePlanFile(t, stagedPlan)
		d.expectExit("apply --stage production "+file, exit.Failed, "stage pre: ", "no release")
		d.expectExit("apply --stage prod "+file, exit.Usage, `stage "prod"`, `["pre" "production"]`)
		d.mustRun("apply --dry-run " + file)
		out := d.mustRun("plan --verbose " + file)
		for _, want := range []string{"stage pre, channel rehearsal\n", "blue 50% and green 50% ", "stage production, channel checkout\n", "blue 1% and green 99% "} {
			if !strings.Contains(out, want) {
				t.Errorf("want %q in\n%s", want, out)
			}
		}
		if out := d.mustRun("plan --stage production " + file); strings.Contains(out, "rehearsal") {
			t.Errorf("one stage:\n%s", out)
		}
		d.mustRun("simulate --services order --requests 100 " + file)
		if out := d.mustRun("lint " + file); !strings.Contains(out, "release.yaml, stage pre: ") || !strings.Contains(out, "release.yaml, stage production: ") {
			t.Errorf("got\n%s", out)
		}

		done := make(chan string, 1)
		apply := func(line string) {
			code, out, errs := d.run(line)
			done <- fmt.Sprint("exit ", code, "\n", out, errs)
		}
		go apply("apply " + file)
		d.completeRelease("rehearsal", "v2")
		if got := <-done; !strings.HasPrefix(got, "exit 10\n") || !strings.Contains(got, "rehearsal: release r1 is completed") || !strings.Contains(got, "start the stage with --stage production") {
			t.Errorf("got %s", got)
		}
		d.expectExit("status checkout", exit.Failed, "no release")
		other := writePlanFile(t, strings.Replace(stagedPlan, "hold: 1m", "hold: 2m", 1))
		d.expectExit("apply --stage production "+other, exit.Failed, "stage pre: the release has not passed this stage: the stage ran with a different plan")
		go apply("apply --stage production " + file)
		d.completeRelease("checkout", "v2")
		if got := <-done; !strings.HasPrefix(got, "exit 0\n") || !strings.Contains(got, "checkout: release r1 is completed") {
			t.Errorf("got %s", got)
		}
		if out := d.mustRun("apply " + file); out != "stage pre: release r1 is completed\nstage production: release r1 is completed\n" {
			t.Errorf("once more:\n%s", out)
		}
	})
}

// A stage can select its own Nacos. All other settings are the general ones.
func TestStageSelectsItsOwnNacos(t *testing.T) {
	t.Setenv("BLUE_GREEN_NACOS_USERNAME", "all")
	t.Setenv("PRE_PASSWORD", "secret")
	text := strings.Replace(stagedPlan, "channel: rehearsal", `nacos: {address: "pre:8848", namespace: pre, registry: "reg:8848", fromEnv: {BLUE_GREEN_NACOS_PASSWORD: PRE_PASSWORD}}`, 1)
	file := writePlanFile(t, text)
	var got []connect.Target
	look := func() int {
		got = nil
		return cli.Run(t.Context(), cli.Environment{Out: io.Discard, Err: io.Discard, Connect: func(_ context.Context, to connect.Target) (*connect.Connection, error) {
			got = append(got, to)
			return nil, errors.New("nobody")
		}}, []string{"plan", file, "--nacos", "prod:8848"})
	}
	if code := look(); code != exit.OK || len(got) != 2 {
		t.Fatalf("exit %d, asked %+v", code, got)
	}
	pre, prod := got[0], got[1]
	if pre.Nacos.Address != "pre:8848" || pre.Nacos.Namespace != "pre" || pre.Registry != "reg:8848" || pre.Nacos.Password != "secret" || pre.Nacos.Username != "all" {
		t.Errorf("pre-production at %+v", pre)
	}
	if prod.Nacos.Address != "prod:8848" || prod.Nacos.Namespace != "" || prod.Registry != "" || prod.Nacos.Password != "" || prod.Nacos.Username != "all" {
		t.Errorf("production at %+v", prod)
	}
	t.Setenv("PRE_PASSWORD", "")
	if look(); len(got) != 1 {
		t.Errorf("without the password %d were asked, want production only", len(got))
	}
}
