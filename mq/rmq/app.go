package rmq

import (
	"sync"

	"github.com/apache/rocketmq-client-go/v2"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface{ Tracer() *tracing.Tracer }

// processState contains the objects that producers and consumers of a process share.
type processState struct {
	sync.Once
	history   *mq.Follower
	messages  *Messages
	consumers sync.Map // consumerKey → *Consumer, from Start to Shutdown
}

func sharedProcessState(app App) *processState {
	tracer := app.Tracer()
	s := tracer.Client().Process().RocketMQ.Get(func() *processState { return new(processState) })
	s.Do(func() {
		s.history = mq.Follow(tracer.Client())
		s.messages = New(tracer, WithHistory(s.history.History))
	})
	return s
}

// Producer returns a producer that adds the decisions of the current request to each message. Use
// it in place of p.
func Producer(app App, p rocketmq.Producer) rocketmq.Producer {
	return sharedProcessState(app).messages.Producer(p)
}

// TransactionProducer is [Producer] for messages in transactions. A drained colour does not decide
// open transactions, see [Messages.TransactionProducer].
func TransactionProducer(app App, p rocketmq.TransactionProducer) rocketmq.TransactionProducer {
	return sharedProcessState(app).messages.TransactionProducer(p)
}
