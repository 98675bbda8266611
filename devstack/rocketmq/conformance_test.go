package rocketmq_test

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestConformance(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	levels := slices.Repeat([]time.Duration{100 * time.Millisecond}, 19)
	srv := rocketmq.RunT(t, rocketmq.WithDelayLevels(levels...), rocketmq.WithPropertyFilter(),
		rocketmq.WithTransactionChecks(100*time.Millisecond, 100*time.Millisecond, 3))
	rocketmqconformance.Run(t, rocketmqconformance.Target{
		NameServer: srv.NameServerAddr(), Broker: srv.BrokerAddr(), FirstDelay: 100 * time.Millisecond, Checks: 3,
	})
}
