package guard

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// restart replaces the guard by one with another configuration.
func (b *testGuard) restart(cfg Config) {
	if err := b.client.Shutdown(context.Background()); err != nil {
		b.t.Fatal(err)
	}
	b.client = sdktest.NewClient(b.t, sdk.Identity{Service: "order", Color: sdk.Blue, Version: sdk.Guarded}, b.source, sdk.WithLogger(slog.New(slog.DiscardHandler)))
	b.guard = Start(b.client, b.fake, cfg)
	b.advanceClock(time.Minute)
}

func TestRestartedGuardKnowsWhoHasDisabledAnInstance(t *testing.T) {
	at := blueAndGreenInstances[0].Address()
	for isByOperator, want := range map[bool][]string{false: {at + " true 100"}, true: {at + " false 100"}} {
		runWithFakeClock(t, blueAndGreenInstances, bothColorsServing(), func(b *testGuard) {
			b.advanceClock(2 * jitter)
			b.fake.set(func(f *fakeRegistry) { e := f.edits[at]; e.Enabled = !isByOperator; f.edits[at] = e })
			b.advanceClock(time.Minute)
			b.publish(blueDrained())
			b.advanceClock(time.Minute)
			b.restart(Config{ColorOf: colorFromMetadata})
			b.takeEdits()
			b.publish(bothColorsServing())
			b.advanceClock(time.Minute)
			b.wantEdits(fmt.Sprint("disabled by an operator: ", isByOperator), want...)
		})
	}
}

func TestRestartedGuardKeepsTheLastColorEnabled(t *testing.T) {
	runWithFakeClock(t, blueAndGreenInstances[:1], bothColorsServing(), func(b *testGuard) {
		b.advanceClock(2 * jitter)
		b.takeEdits()
		drained := blueDrained()
		drained.Waived = &sdk.PerColor[[]string]{Green: []string{"order"}}
		b.publish(drained)
		b.advanceClock(time.Minute)
		b.restart(Config{ColorOf: colorFromMetadata})
		b.wantEdits("green has no instance")
	})
}
