package readme

import (
	"context"
	"net/http"
	"time"

	"dubbo.apache.org/dubbo-go/v3/server"
	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/job/cron"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// Start is a process with dubbo-go, which newServer sets up as it always did.
func Start(newServer func() (*server.Server, error)) error {
	// snippet: start
	app, err := bluegreen.Start("order") // before dubbo-go makes its first instance, server or client
	if err != nil {
		return err
	}
	srv, err := newServer() // the service as it was
	if err != nil {
		return err
	}
	return app.Serve(srv.Serve) // until SIGTERM, then everything stops in order
	// end snippet
}

// HTTPEntry is a process where requests come in by HTTP.
func HTTPEntry(app *bluegreen.App, server *http.Server, use func(*http.Client)) error {
	// snippet: start http client
	backend := &http.Client{Transport: app.Transport(nil)}
	// end snippet
	use(backend)
	// snippet: start http
	return app.ListenAndServe(server) // an *http.Server; in place of server.ListenAndServe()
	// end snippet
}

// Consume sends messages and handles some.
func Consume(app *bluegreen.App, producer rocketmq.Producer, handle rmq.Handler, use func(rocketmq.Producer)) error {
	// snippet: start messages
	orders := rmq.Producer(app, producer) // send with it in the producer's place

	c, err := rmq.NewPushConsumer(app, // in place of rocketmq.NewPushConsumer
		consumer.WithGroupName("stock"), consumer.WithNameServer([]string{"127.0.0.1:9876"}))
	if err != nil {
		return err
	}
	if err := c.Subscribe("orders-placed", consumer.MessageSelector{}, handle); err != nil {
		return err
	}
	if err := c.Start(); err != nil { // until the process stops
		return err
	}
	// end snippet
	use(orders)
	return nil
}

// Cron runs a job every ten minutes.
func Cron(app *bluegreen.App, reprice func(context.Context, time.Time) error) error {
	// snippet: start job
	err := cron.Add(app, "reprice", "*/10 * * * *", reprice) // func(ctx context.Context, fire time.Time) error
	// end snippet
	return err
}
