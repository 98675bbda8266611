package tracing_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// discardReporter is a reporter that discards all reports. Without a reporter, a process does not measure
// its load.
type discardReporter struct{}

func (discardReporter) Report(context.Context, sdk.Report) error { return nil }
func (discardReporter) Close(context.Context) error              { return nil }

// A process at the root reports the number of requests decided by the share, and their duration.
// Other processes report only the duration.
func TestOnlyRootReportsDecisionsByShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource(activeChannel("shop", 25, "order"))
		if err != nil {
			t.Fatal(err)
		}
		gateway := newTracerOf(t, sdk.Identity{Service: "gateway"}, source, sdk.WithReporter(discardReporter{}))
		order := newTracerOf(t, sdk.Identity{Service: "order", Color: sdk.Green}, source, sdk.WithReporter(discardReporter{}))
		const took = 80 * time.Millisecond
		for range 150 {
			for range 10 { // concurrent requests
				_, root := gateway.Start(t.Context(), nil)
				root.Open(gateway.Client().Activity())
				_, hop := order.Receive(t.Context(), root.Text(), true)
				hop.Open(order.Client().Activity())
				go func() {
					time.Sleep(took)
					hop.Close()
					hop.Close() // the duration is recorded once
					root.Close()
				}()
			}
			time.Sleep(100 * time.Millisecond)
			synctest.Wait() // a sample that is due now reads its counters one after the other
		}
		load := func(c *sdk.Client) sdk.Load {
			r := c.State()
			shop, ok := r.Of("shop")
			if !ok {
				t.Fatalf("nothing of the channel in %+v", r)
			}
			return shop.Load
		}
		at := load(gateway.Client())
		if n := at.Drawn.Blue + at.Drawn.Green; n < 90 || n > 110 || at.Drawn.Blue < 10 || at.Drawn.Blue > 45 {
			t.Errorf("drawn %+v per second, want 100, a quarter of them blue", at.Drawn)
		}
		if at.Drawn != at.Started {
			t.Errorf("drawn %+v of %+v that entered", at.Drawn, at.Started)
		}
		hop := load(order.Client())
		if hop.Drawn != (sdk.PerColor[float64]{}) || hop.Started.Green < 90 {
			t.Errorf("order drew %+v, of %+v", hop.Drawn, hop.Started)
		}
		for _, l := range []sdk.Load{at, hop} {
			if l.P99 <= took || l.P99 > took+took/4+5*time.Microsecond {
				t.Errorf("p99 %v, want %v", l.P99, took)
			}
		}
	})
}

// A failed request is counted once, when it ends; one that is not counted at all does not fail.
func TestFailIsCountedOnce(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 100, "order"))
	count := tracer.Client().Activity().Counter("order")
	_, trail := tracer.Start(t.Context(), nil)
	trail.Fail()
	trail.Open(tracer.Client().Activity())
	trail.Close()
	if got := count.Failures(sdk.Blue); got != 0 {
		t.Errorf("%d failed, want none: the trail was not open", got)
	}
	_, trail = tracer.Start(t.Context(), nil)
	trail.Open(tracer.Client().Activity())
	trail.Fail()
	trail.Fail()
	if got := count.Failures(sdk.Blue); got != 0 {
		t.Errorf("%d failed before the end", got)
	}
	trail.Close()
	trail.Close()
	if got := count.Failures(sdk.Blue); got != 1 {
		t.Errorf("%d failed, want 1", got)
	}
}
