// Package remoting implements a client for the remoting protocol of Apache RocketMQ 4 and 5. A
// frame of this protocol has a header, usually in JSON, and a body. Answers refer to their request
// by a number.
//
// [Client] covers functions that rocketmq-client-go does not offer: committing an offset with a
// confirmation, listing the members of a group, and creating a group and checking that it exists.
// [Cluster] finds the brokers of a topic through the name servers and has a method for each of
// these requests, including those of consumers. For producers, use rocketmq-client-go.
//
// The server in devstack uses the same frames and codes, but has its own implementation of the
// answers. The conformance suite parses frames separately and compares the server with a real
// broker.
package remoting
