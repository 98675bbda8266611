package tracing_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// unreachableReporter stands for a Nacos that is down.
type unreachableReporter struct{}

func (unreachableReporter) Report(context.Context, sdk.Report) error { return errors.New("down") }
func (unreachableReporter) Close(context.Context) error              { return nil }

func TestBrake(t *testing.T) {
	always, never := func(int) bool { return true }, func(int) bool { return false }
	for name, tt := range map[string]struct {
		trial                 sdk.Color
		blueFails, greenFails func(request int) bool
		wantsBrake            bool
	}{
		"the new code fails":    {sdk.Blue, always, never, true},
		"no gate health":        {sdk.Neutral, always, never, false},
		"the old code fails":    {sdk.Blue, never, always, false},
		"both fail":             {sdk.Blue, always, always, false},
		"the old code follows":  {sdk.Blue, always, func(i int) bool { return i > 200 }, false},
		"a third fails":         {sdk.Blue, func(i int) bool { return i%3 == 0 }, never, false},
		"a pause of one second": {sdk.Blue, func(i int) bool { return i/20 == 35 }, never, false},
		"the new code recovers": {sdk.Blue, func(i int) bool { return i < 200 }, never, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, err := sdk.NewMemorySource(&sdk.Channel{
					APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"},
					Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), Release: sdk.Release{Trial: tt.trial},
				})
				if err != nil {
					t.Fatal(err)
				}
				client := sdktest.NewClient(t, sdk.Identity{Service: "gateway"}, source, sdk.WithReporter(unreachableReporter{}))
				synctest.Wait()
				source.SetError(errors.New("down"))
				tracer, onBlue, braked := tracing.New(client), 0, 0
				for i := range 1200 { // a minute; its second half counts
					time.Sleep(50 * time.Millisecond)
					_, trail := tracer.Start(t.Context(), nil)
					d := trail.Decisions()[0]
					tracer.Handle(trail, tracing.Operation{}, func() tracing.Result {
						return tracing.Result{Failed: d.Color == sdk.Blue && tt.blueFails(i) || d.Color == sdk.Green && tt.greenFails(i)}
					})
					if i >= 600 && d.Color == sdk.Blue {
						onBlue++
					} else if i >= 600 && d.Reason == sdk.Braked {
						braked++
					}
				}
				if drawn := client.State().Channels[0].Load.Drawn; drawn.Blue < drawn.Green/2 {
					t.Errorf("got the split %v, want the published one", drawn)
				}
				isReported := client.State().Channels[0].IsBraking
				if isReported != tt.wantsBrake || (braked > 0) != tt.wantsBrake || tt.wantsBrake && (onBlue < 9 || onBlue > 11) {
					t.Errorf("got %d requests on blue, %d braked, reported: %t; want a brake with 10 probes: %t", onBlue, braked, isReported, tt.wantsBrake)
				}
			})
		})
	}
}
