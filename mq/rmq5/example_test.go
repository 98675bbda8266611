package rmq5_test

import (
	"context"
	"fmt"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// The driver joins and leaves the subscriber's groups by the traffic rules until client.Shutdown.
func Example() {
	run := func(client *sdk.Client) error {
		history := mq.Follow(client)
		messages := rmq5.New(tracing.New(client), rmq5.WithHistory(history.History))
		driver, err := messages.Driver(rmq5.Config{Group: "stock", Endpoint: "127.0.0.1:8081", Remoting: "127.0.0.1:8080"})
		if err != nil {
			return err
		}
		err = driver.Subscribe("orders", nil, func(_ context.Context, msg *v2.Message) error {
			fmt.Printf("%s\n", msg.GetBody())
			return nil
		})
		if err != nil {
			return err
		}
		_, err = driver.Run(history)
		return err
	}
	_ = run
}

// Wrap the producers of a process where you create them.
func ExampleMessages_Producer() {
	var tracer *tracing.Tracer // of the process
	messages := rmq5.New(tracer)
	p, err := golang.NewProducer(&golang.Config{Endpoint: "127.0.0.1:8081"})
	if err != nil {
		return
	}
	orders := messages.Producer(p)
	_ = orders
}
