package readme

import (
	"context"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Poller is work that an application starts by itself.
type Poller interface {
	Pause()
	Resume()
}

// ControlPoller makes work follow the rules until ctx ends.
func ControlPoller(ctx context.Context, client *sdk.Client, poller Poller) {
	// snippet: own code
	id := client.Identity()
	cancel := client.Subscribe(func(rules *sdk.Rules) {
		if rules.StageOf(id.Service, id.Color) < sdk.Full {
			poller.Pause() // this colour is being drained, or comes back step by step
			return
		}
		poller.Resume()
	})
	defer cancel()
	// end snippet
	<-ctx.Done()
}

// WarmCache starts work as a request of its own.
func WarmCache(ctx context.Context, tracer *tracing.Tracer, warm func(context.Context) error) error {
	// snippet: own request
	defer tracer.Client().Activity().Track("warm", "prices").End() // also counts if the release begins later
	ctx, trail := tracer.Start(ctx, nil)
	if trail.Open(tracer.Client().Activity()) {
		defer trail.Close()
	}
	return warm(ctx)
	// end snippet
}

// Stream sends events until the colour of the process is drained.
func Stream(app *bluegreen.App, events <-chan string, send func(string) error) error {
	// snippet: endless stream
	draining := app.Draining()
	for {
		select {
		case <-draining:
			return nil // the caller opens its next stream on the other colour
		case event := <-events:
			if err := send(event); err != nil {
				return err
			}
		}
	}
	// end snippet
}
