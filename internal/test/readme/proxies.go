package readme

import (
	golang "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ProxyMessages is a producer and a consumer by the gRPC protocol.
func ProxyMessages(client *sdk.Client, producer golang.Producer, handle rmq5.Handler, use func(golang.Producer)) error {
	// snippet: messages by gRPC
	history := mq.Follow(client)
	messages := rmq5.New(tracing.New(client), rmq5.WithHistory(history.History))
	orders := messages.Producer(producer) // of rocketmq-clients/golang/v5
	driver, err := messages.Driver(rmq5.Config{Group: "stock", Endpoint: "127.0.0.1:8081", Remoting: "127.0.0.1:8080"})
	if err != nil {
		return err
	}
	if err := driver.Subscribe("orders-placed", nil, handle); err != nil {
		return err
	}
	if _, err := driver.Run(history); err != nil { // until client.Shutdown
		return err
	}
	// end snippet
	use(orders)
	return nil
}
