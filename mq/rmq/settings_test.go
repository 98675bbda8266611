package rmq_test

import (
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"

	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// Driver returns an error with the name of each option that the client would refuse or that cannot
// be parsed.
func TestInvalidOptionsAreRejected(t *testing.T) {
	messages := rmq.New(newTracer(t, "mail"))
	for want, o := range map[string]consumer.Option{
		"PullBatchSize":              consumer.WithPullBatchSize(2000),
		"ConsumeGoroutineNums":       consumer.WithConsumeGoroutineNums(-1),
		"PullThresholdForQueue":      consumer.WithPullThresholdForQueue(100_000),
		"PullInterval":               consumer.WithPullInterval(-time.Second),
		"ConsumeFromWhere":           consumer.WithConsumeFromWhere(7),
		"ConsumeMessageBatchMaxSize": consumer.WithConsumeMessageBatchMaxSize(2000),
		"ConsumeConcurrentlyMaxSpan": consumer.WithConsumeConcurrentlyMaxSpan(-1),
		"PullThresholdSizeForQueue":  consumer.WithPullThresholdSizeForQueue(2000),
	} {
		if _, err := messages.Driver(configWithOptions(o)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	at := configWithOptions(consumer.WithConsumeFromWhere(consumer.ConsumeFromTimestamp))
	at.Options = append(at.Options, consumer.WithConsumeTimestamp("tomorrow"))
	if _, err := messages.Driver(at); err == nil || !strings.Contains(err.Error(), "ConsumeTimestamp") {
		t.Errorf("got %v", err)
	}
}
