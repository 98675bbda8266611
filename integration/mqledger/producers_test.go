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

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// load contains producers of all kinds.
type load struct {
	names   string
	ledger  *mqledger.Ledger
	client  *sdk.Client
	history *mq.Follower
	rmq     *rmq.Messages
	pause   time.Duration // pause of each producer between two messages

	sent, late atomic.Int64    // number of messages, and of those in queues that were added later
	evenly     [3]atomic.Int64 // messages that were decided while both colours had the same share, by the colour of their owner
	where      sync.Map        // queue of each message, by key
	ctx        context.Context
	stop       context.CancelFunc
	all        sync.WaitGroup
}

// afterError is the pause of a producer after a failed send.
const afterError = 200 * time.Millisecond

// stamping sets the properties of a message as a certain kind of producer does. It returns the
// context for the send.
type stamping func(msg *primitive.Message, number int) context.Context

// even reports whether the rules give both colours the same share.
func even(r *sdk.Rules) bool {
	ch := r.Channel(release)
	return ch != nil && ch.IsActive() && ch.Share == sdk.Both(50)
}

func newLoad(t *testing.T, names string, rules *store.Memory, ledger *mqledger.Ledger, pause time.Duration) *load {
	t.Helper()
	c := sdktest.NewClient(t, sdk.Identity{Service: "web"}, rules, sdk.WithReporter(rules.Reporter()), sdk.WithJitter(soon))
	l := &load{names: names, ledger: ledger, client: c, history: mq.Follow(c), pause: pause}
	l.rmq = rmq.New(tracing.New(c), rmq.WithHistory(l.history.History))
	do(t, l.history.Loaded(t.Context()))
	l.ctx, l.stop = context.WithCancel(context.Background())
	t.Cleanup(l.end)
	return l
}

// end stops all producers and waits for them.
func (l *load) end() {
	l.stop()
	l.all.Wait()
}

// bySDK starts a producer whose messages start a request, so that the rules decide their colour.
func (l *load) bySDK(t *testing.T, name string) {
	l.start(t, name, true, func(*primitive.Message, int) context.Context { return l.ctx })
}

// byHand starts a producer for requests that were already decided: for blue, for green, or for no
// colour. The current rules have no influence on them.
func (l *load) byHand(t *testing.T, name string) {
	texts := []string{"#11~release:b:1", "#12~release:g:1", "#13~"}
	l.start(t, name, false, func(msg *primitive.Message, number int) context.Context {
		stamp := l.history.History().Stamp(texts[number%len(texts)])
		msg.WithProperty(tracing.Key, stamp.Text)
		if epoch := stamp.Property(); epoch != "" {
			msg.WithProperty(mq.KeyEpoch, epoch)
		}
		return l.ctx
	})
}

// without starts a producer without the SDK.
func (l *load) without(t *testing.T, name string) {
	l.start(t, name, false, func(*primitive.Message, int) context.Context { return l.ctx })
}

func (l *load) start(t *testing.T, name string, decorated bool, stamp stamping) {
	t.Helper()
	p := startProducer(t, []string{l.names}, name)
	if decorated {
		p = l.rmq.Producer(p)
	}
	l.all.Go(func() {
		for number := 0; l.ctx.Err() == nil; number++ {
			rules := l.client.Rules()
			owner := l.send(p, fmt.Sprintf("%s-%d", name, number), number, stamp)
			if decorated && owner != nil && even(rules) && l.client.Rules() == rules {
				l.evenly[owner.Color].Add(1)
			}
		}
	})
}

// send sends a message and returns its ownership, or nil if it is unknown whether the message was
// sent.
func (l *load) send(p client.Producer, key string, number int, stamp stamping) *mq.Ownership {
	msg := primitive.NewMessage(orders.Topic, []byte(key))
	ctx := context.WithoutCancel(stamp(msg, number)) // do not interrupt a send at the end of the test
	result, err := p.SendSync(ctx, msg)
	if err != nil {
		l.ledger.Doubtful(key)
		l.rest(afterError)
		return nil
	}
	written, _ := mq.ReadStamp(msg.GetProperty(mq.KeyEpoch), msg.GetProperty(tracing.Key))
	// The history contains the epoch, because the epoch was taken from it.
	owner := mq.Owner(l.history.History(), orders, written)
	l.ledger.Sent(key, mq.GroupOf(orders.Group, owner.Color))
	l.sent.Add(1)
	l.where.Store(key, fmt.Sprintf("sent at %s to queue %d, offset %d", time.Now().Format("15:04:05.000"), result.MessageQueue.QueueId, result.QueueOffset))
	if result.MessageQueue.QueueId >= queues {
		l.late.Add(1)
	}
	l.rest(l.pause)
	return &owner
}

func (l *load) rest(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.ctx.Done():
	}
}
