package readme

import (
	"context"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/handover"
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

// MigrateSubscriptions gives the subscriptions of a channel their coloured groups.
func MigrateSubscriptions(ctx context.Context, operator *store.Store) error {
	// snippet: messages handover
	admin, err := rmq.NewAdmin([]string{"127.0.0.1:9876"}, primitive.Credentials{})
	if err != nil {
		return err
	}
	defer admin.Close()
	h := handover.New(operator, admin) // operator: a control/store.Store
	checkout := handover.Target{Channel: "checkout"}
	if _, err := h.Prepare(ctx, checkout); err != nil {
		return err
	}
	_, err = h.Commit(ctx, checkout)
	return err
	// end snippet
}

// FilteredMessages is a consumer for which the broker filters.
func FilteredMessages(messages *rmq.Messages, use func(*rmq.Driver)) error {
	// snippet: messages filter
	driver, err := messages.Driver(rmq.Config{
		Group: "stock", NameServers: []string{"127.0.0.1:9876"}, QueueLock: true,
		BrokerFilter: true, // needs enablePropertyFilter=true in the broker's configuration
	})
	if err != nil {
		return err
	}
	// end snippet
	use(driver)
	return nil
}
