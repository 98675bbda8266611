package readme

import (
	"context"
	"net/http"

	"github.com/bluegreen-go/bluegreen"
)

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

// Export answers at once, and continues in the background.
func Export(app *bluegreen.App, w http.ResponseWriter, r *http.Request, id string, export func(context.Context, string)) {
	// snippet: work after the answer
	app.Go(r.Context(), "export", func(ctx context.Context) {
		export(ctx, id)
	})
	w.WriteHeader(http.StatusAccepted)
	// end snippet
}
