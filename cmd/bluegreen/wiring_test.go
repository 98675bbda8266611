package main

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestAllDisplaysNameAnOversightAndStillSucceed(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.Clients["boot0"].AddPart(census.Section, sdk.SectionFunc(func() any {
			return census.Census{IsMeasured: true, Running: []census.Kind{census.Messages}}
		}))
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		file := writePlanFile(t, shortPlan)
		outputs := []string{d.mustRun("lint"), d.mustRun("plan " + file)}
		pipeline := d.runInBackground("apply " + file)
		d.deployManually(sdk.Blue, "v2")
		d.awaitManualStep("accept blue")
		d.mustRun("promote checkout")
		d.deployManually(sdk.Green, "v2")
		result := <-pipeline
		checkContainsAll(t, result, "exit 0", "not controlled: ")
		for _, output := range append(outputs, result, d.mustRun("status checkout"), d.mustRun("report checkout")) {
			checkContainsAll(t, strings.Join(strings.Fields(output), " "), "order seems to run a RocketMQ consumer without the SDK")
		}
	})
}
