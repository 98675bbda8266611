package mqledger_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// loadGenerator contains producers of all kinds.
type loadGenerator struct {
	nameServerAddr string
	ledger         *mqledger.Ledger
	client         *sdk.Client
	history        *mq.Follower
	messages       *rmq.Messages
	sendInterval   time.Duration // pause of each producer between two messages

	sentCount, sentToAddedQueues atomic.Int64    // number of messages, and of those in queues that were added later
	sentAtEqualShares            [3]atomic.Int64 // messages that were decided while both colours had the same share, by the colour of their owner
	locationByKey                sync.Map        // queue of each message, by key
	ctx                          context.Context
	cancel                       context.CancelFunc
	producers                    sync.WaitGroup
}

// sendErrorBackoff is the pause of a producer after a failed send.
const sendErrorBackoff = 200 * time.Millisecond

// stampFunc sets the properties of a message as a certain kind of producer does. It returns the
// context for the send.
type stampFunc func(msg *primitive.Message, number int) context.Context

// hasEqualShares reports whether the rules give both colours the same share.
func hasEqualShares(r *sdk.Rules) bool {
	ch := r.Channel(channelName)
	return ch != nil && ch.IsActive() && ch.Share == sdk.Both(50)
}

func newLoadGenerator(t *testing.T, names string, rules *store.Memory, ledger *mqledger.Ledger, pause time.Duration) *loadGenerator {
	t.Helper()
	c := sdktest.NewClient(t, sdk.Identity{Service: "web"}, rules, sdk.WithReporter(rules.Reporter()), sdk.WithJitter(shortJitter))
	l := &loadGenerator{nameServerAddr: names, ledger: ledger, client: c, history: mq.Follow(c), sendInterval: pause}
	l.messages = rmq.New(tracing.New(c), rmq.WithHistory(l.history.History))
	mustSucceed(t, l.history.Loaded(t.Context()))
	l.ctx, l.cancel = context.WithCancel(context.Background())
	t.Cleanup(l.stopProducers)
	return l
}

// stopProducers stops all producers and waits for them.
func (l *loadGenerator) stopProducers() {
	l.cancel()
	l.producers.Wait()
}

// startSDKProducer starts a producer whose messages start a request, so that the rules decide their
// colour.
func (l *loadGenerator) startSDKProducer(t *testing.T, name string) {
	l.startSendLoop(t, name, true, func(*primitive.Message, int) context.Context { return l.ctx })
}

// startPredecidedProducer starts a producer for requests that were already decided: for blue, for
// green, or for no colour. The current rules have no influence on them.
func (l *loadGenerator) startPredecidedProducer(t *testing.T, name string) {
	texts := []string{"#11~release:b:1", "#12~release:g:1", "#13~"}
	l.startSendLoop(t, name, false, func(msg *primitive.Message, number int) context.Context {
		stamp := l.history.History().Stamp(texts[number%len(texts)])
		msg.WithProperty(tracing.Key, stamp.Text)
		if epoch := stamp.Property(); epoch != "" {
			msg.WithProperty(mq.KeyEpoch, epoch)
		}
		return l.ctx
	})
}

// startPlainProducer starts a producer without the SDK.
func (l *loadGenerator) startPlainProducer(t *testing.T, name string) {
	l.startSendLoop(t, name, false, func(*primitive.Message, int) context.Context { return l.ctx })
}

func (l *loadGenerator) startSendLoop(t *testing.T, name string, decorated bool, stamp stampFunc) {
	t.Helper()
	p := startProducer(t, []string{l.nameServerAddr}, name)
	if decorated {
		p = l.messages.Producer(p)
	}
	l.producers.Go(func() {
		for number := 0; l.ctx.Err() == nil; number++ {
			rules := l.client.Rules()
			owner := l.sendMessage(p, fmt.Sprintf("%s-%d", name, number), number, stamp)
			if decorated && owner != nil && hasEqualShares(rules) && l.client.Rules() == rules {
				l.sentAtEqualShares[owner.Color].Add(1)
			}
		}
	})
}

// sendMessage sends a message and returns its ownership, or nil if it is unknown whether the
// message was sent.
func (l *loadGenerator) sendMessage(p client.Producer, key string, number int, stamp stampFunc) *mq.Ownership {
	msg := primitive.NewMessage(ordersSubscription.Topic, []byte(key))
	ctx := context.WithoutCancel(stamp(msg, number)) // do not interrupt a send at the end of the test
	result, err := p.SendSync(ctx, msg)
	if err != nil {
		l.ledger.Doubtful(key)
		l.sleep(sendErrorBackoff)
		return nil
	}
	written, _ := mq.ReadStamp(msg.GetProperty(mq.KeyEpoch), msg.GetProperty(tracing.Key))
	// The history contains the epoch, because the epoch was taken from it.
	owner := mq.Owner(l.history.History(), ordersSubscription, written)
	l.ledger.Sent(key, mq.GroupOf(ordersSubscription.Group, owner.Color))
	l.sentCount.Add(1)
	l.locationByKey.Store(key, fmt.Sprintf("sent at %s to queue %d, offset %d", time.Now().Format("15:04:05.000"), result.MessageQueue.QueueId, result.QueueOffset))
	if result.MessageQueue.QueueId >= initialQueueCount {
		l.sentToAddedQueues.Add(1)
	}
	l.sleep(l.sendInterval)
	return &owner
}

func (l *loadGenerator) sleep(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.ctx.Done():
	}
}
