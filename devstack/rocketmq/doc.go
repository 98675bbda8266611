// Package rocketmq is for tools: it runs an in-process RocketMQ for examples and tests: a name
// server and one or more brokers. Unmodified clients (rocketmq-client-go v2) connect to it over
// loopback. It starts in milliseconds.
//
// Use [RunT] in tests and [Start] in programs:
//
//	srv := rocketmq.RunT(t)
//	producer.NewDefaultProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{srv.NameServerAddr()})))
//
// Clients can do the following:
//
//   - Send messages: single messages, batches, one-way, with a delay level and in transactions,
//     including the broker's checks of open transactions ([WithTransactionChecks]).
//   - Send requests and replies. The brokers deliver replies, but do not store them.
//   - Consume messages: with long polling, tags, SQL92 expressions ([WithPropertyFilter]), queue
//     locks, ordered consumption and retries. Dead letters are in the topic %DLQ%group.
//   - Manage the brokers, as mqadmin and consoles do: topics with their queues and permissions,
//     groups with all settings, the progress of consumers, queries of messages by ID, key and
//     offset, resets and copies of offsets, and direct delivery of a message to a consumer.
//
// In addition to the protocol, the server offers functions that a real one does not:
//
//   - Tests can read its state ([Broker.Messages], [Broker.Offsets], [Broker.Members] …).
//   - Tests can move a broker's clock ([Broker.StepClock]) and choose the delay levels
//     ([WithDelayLevels]).
//   - With several brokers ([WithBrokers]), one can be down ([Broker.Down]) while the others work.
//   - Fault injection can refuse requests, lose or delay answers, close connections at any point
//     and hide groups ([Server.RefuseRequests], [Server.LoseAnswers], [Server.Control],
//     [Server.HideGroup] …).
//
// The server is for development and tests. It keeps all data in memory and has no access control,
// replicas or POP consumers. It accepts only loopback addresses.
// [WithStateFile] keeps the data for the next server. The package conformance contains a test suite
// that takes the address of a name server and also runs against a real RocketMQ.
package rocketmq
