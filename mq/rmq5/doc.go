// Package rmq5 is for services: it carries the decisions of requests in Apache RocketMQ messages
// over the gRPC protocol of RocketMQ 5 proxies. Producers are those of
// github.com/apache/rocketmq-clients/golang/v5. Consumers are implemented in this package.
//
//	orders := rmq5.Producer(app, producer) // app is the result of bluegreen.Start
//
//	consumer, err := rmq5.NewPushConsumer(app, rmq5.Config{Group: "stock", Endpoint: "127.0.0.1:8081", Remoting: "127.0.0.1:8080"})
//	err = consumer.Subscribe("orders", nil, handler)
//	err = consumer.Start()
//
// Message properties, consumer groups and message ownership are the same as in package rmq.
// Producers of both packages may send to one topic, and consumers of both packages can read the
// messages.
//
// # Members
//
// A broker delivers a message to the first member of the group that asks for it. If the member does
// not confirm the message within half a minute, another member gets it. Members have no queues, so
// no message is repeated because a member joins or leaves. While a handler runs, the member extends
// the time. A member that leaves waits for its handlers and for the last answers of the proxies,
// which take up to 5 seconds if there are no messages.
//
// If the group has the setting consumeMessageOrderly, the messages of a queue are handled one after
// the other, and a failed message blocks its queue until it succeeds or becomes a dead letter.
//
// All members of a group must use this package. A consumer of rocketmq-client-go reads its queues
// exclusively and has a separate record of consumed messages.
//
// # Why the package does not use the client's consumers
//
// The consumers of the client v5.1.4 have several limitations:
//
//   - They choose their client IDs, so that the colours of members cannot be derived from them.
//   - They leave goroutines and a connection behind.
//   - They do not report when a proxy refuses a confirmation.
//
// This package uses the client's protocol and gives each membership its own client ID, as package
// rmq does.
package rmq5
