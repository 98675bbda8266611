package remoting

import (
	"context"
	"errors"
)

// Numbers of RocketMQ 5.0.0 and 5.3.1 in the header of a command. Later versions have higher ones.
const (
	brokerVersion500 = 413
	BrokerVersion531 = 475
)

// BrokerVersion returns the version number of a broker that has the topic. It reads the header of
// an answer that proxies forward, so it needs no right beyond those of a consumer.
func (c *Cluster) BrokerVersion(ctx context.Context, b Broker, topic string) (int, error) {
	answer, err := c.callForQueue(ctx, Queue{Topic: topic, Broker: b.Name}, ReqGetMaxOffset, nil)
	if c.usesProxies && errors.Is(err, context.DeadlineExceeded) {
		// A proxy in the broker's process forwards nothing, but it has the broker's version.
		answer, err = c.client.Call(ctx, b.Addr, ReqGetRoute, map[string]string{"topic": topic}, nil)
	}
	if err != nil {
		return 0, err
	}
	return answer.Version, nil
}
