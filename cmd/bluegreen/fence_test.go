package main

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// The commands of a deployment script fail after an abort, although the colour is still drained.
func TestFenceFailsAfterAbort(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.expectExit("fence", exit.Usage, "is not set")
		file := writePlanFile(t, "{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {manual: true}, ramp: {steps: []}}")
		var runner sync.WaitGroup
		t.Cleanup(runner.Wait)
		runner.Go(func() { d.run("apply " + file) })
		d.awaitStatus("r1 is waiting")
		rec, err := release.NewRunner(store.New(d.backend)).Get(t.Context(), "checkout")
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv("BLUE_GREEN_CHANNEL", "checkout")
		t.Setenv("BLUE_GREEN_FENCE", fmt.Sprint(rec.Revision))
		lines := []string{"fence", "wait checkout blue --drained", "batch next checkout blue"}
		for _, line := range lines {
			d.backend.SetError(context.DeadlineExceeded) // a short outage fails no deployment
			time.AfterFunc(5*time.Second, func() { d.backend.SetError(nil) })
			d.mustRun(line)
		}
		d.mustRun("abort checkout")
		for _, line := range lines {
			d.expectExit(line, exit.Conflict, "is outdated", "r1 is aborted")
		}
		t.Setenv("BLUE_GREEN_CHANNEL", "other")
		d.mustRun("wait checkout blue --drained")
	})
}
