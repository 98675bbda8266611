package integration_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
)

// TestRocketMQConformance runs the suite of the devstack's RocketMQ with a real name server and
// broker. It replaces the delay levels: with those of the broker, the retries would take 40 seconds
// although the suite checks only the first level, and the checks of transactions would take eight
// minutes.
func TestRocketMQConformance(t *testing.T) {
	t.Parallel()
	levels := make([]time.Duration, 19)
	for i := range levels {
		levels[i] = time.Second
	}
	s := rocketmq.RunT(t, rocketmq.Options{DelayLevels: levels, Properties: map[string]string{
		"enablePropertyFilter": "true",
		"transactionTimeOut":   "1000", "transactionCheckInterval": "1000", "transactionCheckMax": "3",
	}})
	rocketmqconformance.Run(t, rocketmqconformance.Target{NameServer: s.NameServer().Addr(), Broker: s.Broker().Addr(), Checks: 3})
}
