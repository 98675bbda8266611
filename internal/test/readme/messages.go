package readme

import (
	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Messages is a process that sends messages and handles some.
func Messages(client *sdk.Client, producer rocketmq.Producer, handle rmq.Handler, use func(rocketmq.Producer)) error {
	// snippet: messages
	history := mq.Follow(client)
	messages := rmq.New(tracing.New(client), rmq.WithHistory(history.History))

	orders := messages.Producer(producer) // send with it in the producer's place

	driver, err := messages.Driver(rmq.Config{Group: "stock", NameServers: []string{"127.0.0.1:9876"}, QueueLock: true})
	if err != nil {
		return err
	}
	if err := driver.Subscribe("orders-placed", consumer.MessageSelector{}, handle); err != nil {
		return err
	}
	if _, err := driver.Run(history); err != nil { // until client.Shutdown
		return err
	}
	// end snippet
	use(orders)
	return nil
}
