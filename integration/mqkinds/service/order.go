package main

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/integration/mqkinds"
	"github.com/bluegreen-go/bluegreen/job/cron"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

const (
	delayLevel   = 3 // 10 s on a broker with the default levels
	levelDelay   = 10 * time.Second
	timerDelay   = 15 * time.Second
	replyTimeout = 10 * time.Second
	sendTimeout  = time.Minute // a busy machine must not fail a send
)

// orderService has the producers of the service order.
type orderService struct {
	*process
	common, keyed, namespaced rocketmq.Producer
	transactions              rocketmq.TransactionProducer
	requests, jobRuns         atomic.Int64
	background                sync.WaitGroup // sends that outlast their request
}

// startOrder starts the producers and the job. The returned handler sends each kind of message.
func (p *process) startOrder() http.HandlerFunc {
	o := &orderService{
		process:      p,
		common:       p.startProducer("order"),
		keyed:        p.startProducer("keyed", producer.WithQueueSelector(producer.NewHashQueueSelector())),
		namespaced:   p.startProducer("namespaced", producer.WithNamespace(mqkinds.Namespace)),
		transactions: p.startTransactionProducer(),
	}
	p.stops = append(p.stops, func() error { o.background.Wait(); return nil })
	o.startJob()
	return func(_ http.ResponseWriter, r *http.Request) { o.sendEachKind(r.Context(), int(o.requests.Add(1))) }
}

func (p *process) producerOptions(group string) []producer.Option {
	return []producer.Option{producer.WithGroupName(p.Prefix + group), producer.WithNameServer([]string{p.NameServer}), producer.WithSendMsgTimeout(sendTimeout)}
}

func (p *process) startProducer(group string, options ...producer.Option) rocketmq.Producer {
	sender := must(rocketmq.NewProducer(append(options, p.producerOptions(group)...)...))
	if !p.IsPlain {
		sender = rmq.Producer(p.app, sender)
	}
	check(sender.Start())
	p.stops = append(p.stops, sender.Shutdown)
	return sender
}

func (p *process) startTransactionProducer() rocketmq.TransactionProducer {
	sender := must(rocketmq.NewTransactionProducer(transactionListener{}, append(p.producerOptions("transactions"), producer.WithInstanceName(p.Name))...))
	if !p.IsPlain {
		sender = rmq.TransactionProducer(p.app, sender)
	}
	check(sender.Start())
	p.stops = append(p.stops, sender.Shutdown)
	return sender
}

// transactionListener leaves every second transaction open until the broker checks it. Each process can decide each
// transaction.
type transactionListener struct{}

func (transactionListener) ExecuteLocalTransaction(m *primitive.Message) primitive.LocalTransactionState {
	if decode(m.Body).Number%2 == 0 {
		return primitive.UnknowState
	}
	return decideTransaction(m)
}

func (transactionListener) CheckLocalTransaction(m *primitive.MessageExt) primitive.LocalTransactionState {
	return decideTransaction(&m.Message)
}

func decideTransaction(m *primitive.Message) primitive.LocalTransactionState {
	if decode(m.Body).IsRolledBack() {
		return primitive.RollbackMessageState
	}
	return primitive.CommitMessageState
}

// startJob sends a message each second, outside of any request.
func (o *orderService) startJob() {
	run := func(ctx context.Context) {
		sendSync(ctx, o.common, o.newMessage(mqkinds.Job, int(o.jobRuns.Add(1)), 0))
	}
	if !o.IsPlain {
		check(cron.Add(o.app, "bill", "* * * * * *", func(ctx context.Context, _ time.Time) error { run(ctx); return nil }))
		return
	}
	stopped := make(chan struct{})
	o.stops = append(o.stops, func() error { close(stopped); return nil })
	o.background.Go(func() {
		for ticks := time.Tick(time.Second); ; {
			select {
			case <-ticks:
				run(context.Background())
			case <-stopped:
				return
			}
		}
	})
}

// newMessage returns a message, and records it as sent. So a failed send counts as a loss.
func (o *orderService) newMessage(topic string, number int, delay time.Duration) *primitive.Message {
	body := mqkinds.Message{Sender: o.Name, Number: number}
	o.emit(mqkinds.Event{Action: mqkinds.Sent, Name: topic, Message: body, Delay: delay})
	return primitive.NewMessage(o.Prefix+topic, encode(body))
}

func sendSync(ctx context.Context, sender rocketmq.Producer, messages ...*primitive.Message) {
	_, err := sender.SendSync(ctx, messages...)
	logFailure("send to "+messages[0].Topic, err)
}

func (o *orderService) sendEachKind(ctx context.Context, n int) {
	for _, topic := range []string{mqkinds.Sync, mqkinds.Retry, mqkinds.Forward, mqkinds.Broadcast} {
		sendSync(ctx, o.common, o.newMessage(topic, n, 0))
	}
	sendSync(ctx, o.namespaced, o.newMessage(mqkinds.Namespaced, n, 0))
	sendSync(ctx, o.keyed, o.newMessage(mqkinds.Ordered, n, 0).WithShardingKey(strconv.Itoa(n%7)))
	sendSync(ctx, o.common, o.newMessage(mqkinds.Delay, n, levelDelay).WithDelayTimeLevel(delayLevel))

	timed := o.newMessage(mqkinds.Timer, n, timerDelay)
	timed.WithProperty("TIMER_DELAY_SEC", strconv.Itoa(int(timerDelay.Seconds())))
	sendSync(ctx, o.common, timed)

	// Both selectors match the remainders 0 and 2.
	sized := o.newMessage(mqkinds.SQL, n, 0)
	if n%3 != 0 {
		sized.WithProperty("size", strconv.Itoa(n%3))
	}
	sendSync(ctx, o.common, sized)
	var batch []*primitive.Message
	for i, tag := range []string{"a", "other", "b"} {
		batch = append(batch, o.newMessage(mqkinds.Batch, 3*n+i, 0).WithTag(tag))
	}
	sendSync(ctx, o.common, batch...)

	_, err := o.transactions.SendMessageInTransaction(ctx, o.newMessage(mqkinds.Transaction, n, 0))
	logFailure("send in a transaction", err)
	logFailure("send one way", o.common.SendOneWay(ctx, o.newMessage(mqkinds.OneWay, n, 0)))
	o.sendAsync(context.WithoutCancel(ctx), n)
	o.background.Go(func() { o.request(context.WithoutCancel(ctx), n) })
}

func (o *orderService) sendAsync(ctx context.Context, n int) {
	o.background.Add(1)
	done := sync.OnceFunc(o.background.Done)
	finish := func(_ context.Context, _ *primitive.SendResult, err error) {
		logFailure("send asynchronously", err)
		done()
	}
	if err := o.common.SendAsync(ctx, finish, o.newMessage(mqkinds.Async, n, 0)); err != nil {
		finish(ctx, nil, err)
	}
}

func (o *orderService) request(ctx context.Context, n int) {
	reply, err := o.common.Request(ctx, replyTimeout, o.newMessage(mqkinds.Request, n, 0))
	logFailure("get a reply", err)
	if err == nil {
		o.emit(mqkinds.Event{Action: mqkinds.Handled, Name: mqkinds.Reply, Message: decode(reply.Body)})
	}
}
