package readme

import (
	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// Transactions starts a producer of messages in transactions.
func Transactions(app rmq.App, listener primitive.TransactionListener, options ...producer.Option) (rocketmq.TransactionProducer, error) {
	// snippet: transactions
	p, err := rocketmq.NewTransactionProducer(listener, options...)
	if err != nil {
		return nil, err
	}
	orders := rmq.TransactionProducer(app, p) // before any other wrapper, and before the first send
	return orders, orders.Start()
	// end snippet
}
