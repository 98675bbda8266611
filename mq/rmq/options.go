package rmq

import (
	"crypto/tls"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// sdkOption is an option of this package. The client's options have no field for such settings, so
// it travels in the place of the resolver, from which readSettings takes it.
type sdkOption struct {
	primitive.NsResolver

	apply func(*settings)
}

func newOption(apply func(*settings)) consumer.Option {
	return consumer.WithNsResolver(sdkOption{primitive.NewEnvResolver(), apply})
}

// WithoutQueueLock is an option of [NewPushConsumer] that turns [Config.QueueLock] off.
func WithoutQueueLock() consumer.Option {
	return newOption(func(s *settings) { s.disablesQueueLocks = true })
}

// WithoutBrokerFilter is an option of [NewPushConsumer] that sets [Config.NoBrokerFilter].
func WithoutBrokerFilter() consumer.Option {
	return newOption(func(s *settings) { s.disablesBrokerFilter = true })
}

// WithTLS is an option of [NewPushConsumer] and [Config.Options] that uses TLS with name servers and
// brokers. The client's own option WithTls also does, but does not verify certificates.
func WithTLS(c *tls.Config) consumer.Option { return newOption(func(s *settings) { s.tls = c }) }

// WithLeaveLimit is an option of [NewPushConsumer] and [Config.Options] with the effect of
// mq.WithLeaveLimit.
func WithLeaveLimit(d time.Duration) consumer.Option {
	return newOption(func(s *settings) { s.leaveLimit = d })
}
