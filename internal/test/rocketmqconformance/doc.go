// Package rocketmqconformance contains the test suite that ensures that the server of
// devstack/rocketmq behaves like a real RocketMQ: [Run] passes against both. The suite uses
// rocketmq-client-go v2 as a service does. For answers that this client hides, it sends its own
// frames. It was run against RocketMQ 5.3.3 with a name server and a broker named broker-a.
package rocketmqconformance
