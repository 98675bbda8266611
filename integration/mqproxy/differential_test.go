package mqproxy_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tracedteam"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// comparison is a consumer with one handler in one situation. Its groups and topics begin with its name.
type comparison struct {
	name                          string
	isPlain, isActive, isMigrated bool

	notes
	t       *testing.T
	server  *rocketmq.Server
	history *mq.History
	client  *sdk.Client
}

// delivery contains what both kinds of consumers can read of a message.
type delivery struct {
	id, body, tag string
	keys          []string
	attempt       int32
	properties    map[string]string
}

// testDriverBehavesLikeSimpleConsumer expects the same deliveries from a loop around the client's SimpleConsumer and
// from a driver in each situation. In a release, blue is drained, so the green process runs all groups.
func testDriverBehavesLikeSimpleConsumer(t *testing.T, s *rocketmq.Server) {
	var all sync.WaitGroup
	for _, c := range []*comparison{
		{name: "plain", isPlain: true}, {name: "idle"}, {name: "migrated", isMigrated: true},
		{name: "release", isActive: true}, {name: "migrated-release", isActive: true, isMigrated: true},
	} {
		all.Go(func() {
			t.Run(c.name, func(t *testing.T) {
				c.t, c.server = t, s
				c.startProcess()
				c.compareDeliveries()
				c.compareOrder()
				c.compareTraces()
				c.checkLateTopic()
			})
		})
	}
	all.Wait()
}

var allMessages = &v2.FilterExpression{Type: v2.FilterType_TAG, Expression: "*"}

func (c *comparison) startProcess() {
	t := c.t
	var entries []mq.Entry
	for _, topic := range []string{c.name + "-tags", c.name + "-sql"} {
		entries = append(entries, mq.Entry{Service: serviceName, Group: c.name, Topic: topic, Channel: channelName})
		c.createSubscription(c.name, topic, false)
	}
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 1, State: sdk.Idle, Services: []string{serviceName},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	if c.isActive {
		ch.State, ch.Share, ch.Stage = sdk.Active, sdk.PerColor[int]{Green: 100}, ch.Stage.With(sdk.Blue, sdk.Out)
	}
	source, err := sdk.NewMemorySource(ch)
	mustSucceed(t, err)
	c.history, err = mq.ParseHistory("")
	mustSucceed(t, err)
	if c.isMigrated {
		c.history, err = c.history.Open(mq.NewMark(), entries...)
		mustSucceed(t, err)
		doc, err := c.history.Document()
		mustSucceed(t, err)
		source.Put(catalog.Migrations, doc)
	}
	c.client = newClient(t, sdk.Identity{Service: serviceName, Color: sdk.Green}, source)
}

// createSubscription creates a topic, and groups that read it from the beginning and retry after a second.
func (c *comparison) createSubscription(group, topic string, isOrdered bool) {
	mustSucceed(c.t, c.server.CreateTopic(c.t.Context(), topic, 1))
	for _, color := range groupColors {
		name := mq.GroupOf(group, color)
		callBroker(c.t, c.server, remoting.ReqUpdateGroup, nil,
			fmt.Sprintf(`{"groupName":%q,"consumeMessageOrderly":%t,"groupRetryPolicy":{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[1000]}}}`, name, isOrdered))
		callBroker(c.t, c.server, remoting.ReqUpdateConsumerOffset, map[string]string{"consumerGroup": name, "topic": topic, "queueId": "0", "commitOffset": "0"}, "")
	}
}

// compareDeliveries covers two topics, both kinds of filters, the fields of a message, a retry and the limit of handlers.
func (c *comparison) compareDeliveries() {
	green, other := stampProperties(c.history, sdk.Green), []string(nil)
	if c.isActive {
		other = stampProperties(c.history, sdk.Blue)
	}
	for _, topic := range []string{"tags", "sql"} {
		for i, properties := range [][]string{
			{"TAGS=skipped", "region=west"}, {"TAGS=a", "region=east"},
			append([]string{"TAGS=b", "region=east", "KEYS=k l"}, green...), append([]string{"TAGS=a", "region=east"}, other...),
		} {
			storeMessage(c.t, c.server, c.name+"-"+topic, fmt.Sprint(topic, i), properties...)
		}
	}
	var running atomic.Int64
	c.mustStart(c.name, map[string]*v2.FilterExpression{
		c.name + "-tags": {Type: v2.FilterType_TAG, Expression: "a || b"}, c.name + "-sql": {Type: v2.FilterType_SQL, Expression: "region = 'east'"},
	}, func(d delivery) bool {
		defer running.Add(-1)
		if running.Add(1) > 1 {
			c.add("two handlers at once")
		}
		c.add("{%s %s %s %s %v %d}", d.id, d.body, d.tag, d.properties["region"], d.keys, d.attempt)
		pause.For(c.t.Context(), 100*time.Millisecond) // a shorter wait could only miss a fault
		return d.body != "tags2" || d.attempt > 1
	})
	c.expect(c.t, "{IDtags1 tags1 a east [] 1}", "{IDtags2 tags2 b east [k l] 1}", "{IDtags2 tags2 b east [k l] 2}", "{IDtags3 tags3 a east [] 1}",
		"{IDsql1 sql1 a east [] 1}", "{IDsql2 sql2 b east [k l] 1}", "{IDsql3 sql3 a east [] 1}")
}

// compareOrder starts a second consumer in the process, for a FIFO group in which one message fails once.
func (c *comparison) compareOrder() {
	name := c.name + "-fifo"
	c.createSubscription(name, name, true)
	for i := range 3 {
		storeMessage(c.t, c.server, name, fmt.Sprint("m", i), stampProperties(c.history, sdk.Colors[i%2])...)
	}
	var calls atomic.Int64
	c.mustStart(name, map[string]*v2.FilterExpression{name: allMessages}, func(d delivery) bool {
		n := calls.Add(1)
		c.add("%d: %s", n, d.body)
		return n != 2
	})
	c.expect(c.t, "1: m0", "2: m1", "3: m1", "4: m2")
}

// compareTraces covers a team that writes its trace into each message, and sends it with different contexts.
func (c *comparison) compareTraces() {
	name := c.name + "-traced"
	c.createSubscription(name, name, false)
	producer := startProducer(c.t, c.server, name)
	if !c.isPlain {
		producer = rmq5.New(tracing.New(c.client), rmq5.WithPropagator(tracedteam.Propagator)).Producer(producer)
	}
	request, _ := tracedteam.InContext.Prepare(c.t.Context())
	var want []string
	for sender, ctx := range map[string]context.Context{"request": request, "buffer": c.t.Context(), "relay": tracedteam.InOtherTrace(c.t.Context())} {
		msg := &golang.Message{Topic: name, Body: []byte(sender)}
		_, own := tracedteam.AllByHand.Prepare(ctx)
		for key, value := range own {
			msg.AddProperty(key, value)
		}
		eventually.NoError(c.t, "the message is sent", func() error {
			_, err := producer.Send(ctx, msg)
			return err
		})
		want = append(want, sender+": "+tracedteam.Want)
	}
	var seen sync.Map // a send that timed out may have stored its message
	c.mustStart(name, map[string]*v2.FilterExpression{name: allMessages}, func(d delivery) bool {
		line := d.body + ": " + tracedteam.DescribeMessage(d.properties)
		if _, isRepeated := seen.LoadOrStore(line, true); !isRepeated {
			c.add("%s", line)
		}
		return true
	})
	c.expect(c.t, want...)
}

// checkLateTopic covers the one difference: the client refuses a missing topic, and a driver reads all of it later.
func (c *comparison) checkLateTopic() {
	name := c.name + "-late"
	c.createSubscription(name, name+"-other", false)
	err := c.start(name, map[string]*v2.FilterExpression{name: allMessages, name + "-other": allMessages}, func(d delivery) bool {
		c.add("%s", d.body)
		return true
	})
	if (err != nil) != c.isPlain {
		c.t.Fatalf("got %v for a missing topic, want an error only from the client", err)
	}
	if c.isPlain {
		return
	}
	storeMessage(c.t, c.server, name+"-other", "other")
	c.expect(c.t, "other")
	mustSucceed(c.t, c.server.CreateTopic(c.t.Context(), name, 1))
	for i := range 3 {
		storeMessage(c.t, c.server, name, fmt.Sprint("m", i))
	}
	c.expect(c.t, "m0", "m1", "m2")
}

// mustStart retries, because the client waits only three seconds for the first answer.
func (c *comparison) mustStart(group string, filters map[string]*v2.FilterExpression, handle func(delivery) bool) {
	eventually.NoError(c.t, "the consumer starts", func() error { return c.start(group, filters, handle) })
}

// start starts a consumer. handle reports whether it has succeeded.
func (c *comparison) start(group string, filters map[string]*v2.FilterExpression, handle func(delivery) bool) error {
	if c.isPlain {
		return c.startSimpleConsumer(group, filters, handle)
	}
	_, both := c.server.Proxy()
	d, err := rmq5.New(tracing.New(c.client)).Driver(rmq5.Config{Group: group, Endpoint: both, Handlers: 1})
	mustSucceed(c.t, err)
	for topic, filter := range filters {
		mustSucceed(c.t, d.Subscribe(topic, filter, func(_ context.Context, m *v2.Message) error {
			s := m.GetSystemProperties()
			if !handle(delivery{s.GetMessageId(), string(m.GetBody()), s.GetTag(), s.GetKeys(), s.GetDeliveryAttempt(), m.GetUserProperties()}) {
				return errors.New("the first attempt fails")
			}
			return nil
		}))
	}
	if _, err = d.Run(mq.Follow(c.client)); err != nil {
		return errors.Join(err, d.Close())
	}
	return nil
}

func (c *comparison) startSimpleConsumer(group string, filters map[string]*v2.FilterExpression, handle func(delivery) bool) error {
	expressions := map[string]*golang.FilterExpression{}
	for topic, f := range filters {
		if expressions[topic] = golang.NewFilterExpression(f.GetExpression()); f.GetType() == v2.FilterType_SQL {
			expressions[topic] = golang.NewFilterExpressionWithType(f.GetExpression(), golang.SQL92)
		}
	}
	endpoint, _ := c.server.Proxy()
	simple, err := golang.NewSimpleConsumer(&golang.Config{Endpoint: endpoint, ConsumerGroup: group, Credentials: &credentials.SessionCredentials{}},
		golang.WithSimpleAwaitDuration(5*time.Second), golang.WithSimpleSubscriptionExpressions(expressions))
	mustSucceed(c.t, err)
	if err := simple.Start(); err != nil {
		return err
	}
	var loop sync.WaitGroup
	c.t.Cleanup(func() {
		loop.Wait()
		_ = simple.GracefulStop()
	})
	loop.Go(func() {
		for ctx := c.t.Context(); pause.For(ctx, 10*time.Millisecond); {
			msgs, _ := simple.Receive(ctx, 1, 30*time.Second) // an empty answer is an error too
			for _, m := range msgs {
				tag := cmp.Or(m.GetTag(), new(string))
				if handle(delivery{m.GetMessageId(), string(m.GetBody()), *tag, m.GetKeys(), m.GetDeliveryAttempt(), m.GetProperties()}) {
					_ = simple.Ack(ctx, m) // a failure shows as a further delivery
				} else {
					_ = simple.ChangeInvisibleDuration(m, time.Second)
				}
			}
		}
	})
	return nil
}
