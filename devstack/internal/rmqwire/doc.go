// Package rmqwire implements an in-memory RocketMQ name server with its brokers for development and
// tests. It covers the parts of the remoting protocol that rocketmq-client-go v2 uses: topics with
// their queues, consumer groups, offsets, long polling, retries and delays. The package
// devstack/rocketmq is its public API.
//
// Locks: Broker.mu guards all data of a broker (topics, log, groups, offsets, queue locks, waiting
// pulls). The faults, the clock and each connection have their own locks. They are acquired last,
// and never held during a call of the broker. Answers are queued for the writer of a connection, so
// they never block a handler.
package rmqwire
