package rmq_test

import (
	"sync/atomic"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

func TestLateTopicIsReadFromItsFirstMessage(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, topics := range [][]string{{"refunds"}, {"refunds", "orders"}} {
		r := newScenarioRun(t)
		r.server.CreateTopic("refunds", 1)
		p := newSender(t, r.server)
		for _, body := range []string{"expired", "first", "second"} {
			_, err := p.SendSync(t.Context(), primitive.NewMessage("refunds", []byte(body)))
			must(t, err)
		}
		r.server.Trim("refunds", 2) // otherwise the broker tells each new group to begin at 0
		var isListed atomic.Bool
		r.server.Control(rocketmq.Route, func(req rocketmq.Request) rocketmq.Verdict {
			return rocketmq.Verdict{Refuse: req.Fields["topic"] == "refunds" && !isListed.Load(), Code: remoting.CodeTopicMissing}
		})
		c := r.createConsumer(consumer.WithConsumeFromWhere(consumer.ConsumeFromLastOffset)).(*rmq.Consumer)
		must(t, r.tryStart(r.subscribe(c, r.recordingHandler(nil), topics...)))
		eventually.True(t, "the topic is missing", func() bool { return len(c.MissingTopics()) == 1 })
		isListed.Store(true)
		if got := r.awaitSortedRecords(2); got != "first, second" || c.MissingTopics() != nil {
			t.Errorf("%q: got %s and the missing topics %q, want first, second and none", topics, got, c.MissingTopics())
		}
	}
}

func TestConsumerStartsBeforeItsNameServer(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	r := newScenarioRun(t)
	r.send(1)
	var isUp atomic.Bool
	r.server.Control(rocketmq.Route, func(rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: !isUp.Load(), Code: rocketmq.SystemError}
	})
	r.start(r.recordingHandler(nil))
	isUp.Store(true)
	r.awaitRecords(1)
}

func TestEqualConsumersShareAGroupInOneProcess(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	r := newScenarioRun(t)
	p := r.newProcess()
	for range 2 {
		must(t, r.tryStart(r.subscribe(r.createConsumerIn(p), r.recordingHandler(nil), "orders")))
	}
	r.send(4)
	r.awaitDistinct(4)
}
