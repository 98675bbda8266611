package main

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// applyFor runs apply while another function runs, and returns its log.
func (d *testCLI) applyFor(text string, meanwhile func()) string {
	file := writePlanFile(d.t, "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\n"+text)
	<-time.After(time.Minute)
	d.mustRun("channel create checkout --services order,payment")
	ctx, cancel := context.WithCancel(d.t.Context())
	var log bytes.Buffer
	var running sync.WaitGroup
	running.Go(func() {
		cli.Run(ctx, cli.Environment{Out: &log, Err: &log, Connect: d.connect}, []string{"apply", file})
	})
	func() {
		defer running.Wait()
		defer cancel()
		meanwhile()
	}()
	return log.String()
}

func TestStatusHasWhatApplyWaitsFor(t *testing.T) {
	for name, tt := range map[string]struct {
		plan string
		act  func(*testCLI)
		want []string
	}{
		"a wrong version": {
			"deploy: {command: 'true', versions: {order: '2.0', payment: v2.0}}",
			func(d *testCLI) { d.awaitStatus("deploy the new code to blue"); d.Upgrade(sdk.Blue, "v2.0") },
			[]string{`outdated has version "v2.0", not "2.0"`, `has started on blue with version "v2.0", not "2.0"`, "remedy: check that the deployment"},
		},
		"a request in flight": {
			"deploy: {manual: true}\ndrain: {steps: [25], hold: 20s}",
			func(d *testCLI) {
				d.awaitStatus("the hold of")
				d.Clients["boot4"].Activity().Counter("checkout").Begin(sdk.Blue)
				d.awaitStatus("drain blue")
			},
			[]string{"waits for: gateway/neutral host:104 busy"},
		},
		"a gate without data": {
			"deploy: {manual: true}\nramp: {steps: [50], hold: 1s}\ngates: [{name: up, errorLogs: {max: 1}, patience: 1h}]",
			func(d *testCLI) { d.deployManually(sdk.Blue, "v2"); d.awaitStatus("waits for: gate") },
			[]string{"waits for: gate up: no data: no process counts its log records"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				log := d.applyFor(tt.plan, func() {
					tt.act(d)
					<-time.After(time.Minute)
					d.expectExit("status checkout", exit.ReleaseRunning, tt.want...)
				})
				checkContainsAll(t, log, tt.want...)
				if _, out, _ := d.run("status checkout"); strings.Contains(out, "waits for: ") {
					t.Errorf("got the wait of a runner that has ended:\n%s", out)
				}
			})
		})
	}
}
