package readme

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/worker"
)

// Queue is the client of any queue.
type Queue interface {
	// Consume joins the group, and leaves it when ctx ends. It acknowledges a message if handle returns nil.
	Consume(ctx context.Context, handle func(message []byte) error) error
}

// ConsumeOrders lets a queue take part in releases.
func ConsumeOrders(app *bluegreen.App, queue Queue, book func(context.Context, []byte) error) error {
	// snippet: worker
	err := worker.Add(app, "orders", func(ctx context.Context, w *worker.Worker) error {
		return queue.Consume(ctx, func(message []byte) error { // your loop; it ends with ctx
			return w.Do(ctx, func(ctx context.Context) error { return book(ctx, message) })
		})
	})
	// end snippet
	return err
}

// RefreshPrices keeps a cache up to date.
func RefreshPrices(app *bluegreen.App, loadPrices func(context.Context) error) error {
	// snippet: refresh
	err := worker.Refresh(app, "prices", time.Minute, loadPrices)
	// end snippet
	return err
}
