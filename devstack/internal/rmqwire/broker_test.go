package rmqwire

import (
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// fakePeer records the requests and answers that it receives.
type fakePeer struct {
	isClosed bool

	mu            sync.Mutex
	notifications int
	replies       []*remoting.Command
}

func (p *fakePeer) isAlive() bool { return !p.isClosed }
func (p *fakePeer) addr() string  { return "127.0.0.1:1" }
func (p *fakePeer) disconnect()   {}

func (p *fakePeer) request(*remoting.Command, func(*remoting.Command)) func() bool {
	return func() bool { return false }
}

func (p *fakePeer) send(*remoting.Command) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notifications++
}

// countNotifications returns the number of received requests.
func (p *fakePeer) countNotifications() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.notifications
}

func (p *fakePeer) reply(_, a *remoting.Command) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replies = append(p.replies, a)
}

// answers returns the answers that arrived after the call.
func (p *fakePeer) answers() []*remoting.Command {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.replies)
}

// testBroker is a broker without a network, in a synctest bubble.
type testBroker struct {
	t *testing.T
	*Broker
}

// withTestBroker runs a test with a broker in a synctest bubble.
func withTestBroker(t *testing.T, opts Options, test func(testBroker)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		if opts.Delays == nil {
			opts.Delays = []time.Duration{time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second}
		}
		opts.Queues = 4
		c := newClock()
		b := testBroker{t, newBroker(opts, "b", c, newFaults(), "127.0.0.1:10911")}
		b.CreateTopic("orders", 2)
		done := make(chan struct{})
		go func() { defer close(done); c.run(t.Context()) }()
		t.Cleanup(func() { <-done }) // the context ends first
		test(b)
	})
}

func (b testBroker) call(p peer, code int, fields map[string]string, body []byte) *remoting.Command {
	b.t.Helper()
	h := b.handlers()[code]
	if h == nil {
		b.t.Fatalf("no handler for %s", remoting.RequestName(code))
	}
	return h(p, &remoting.Command{Code: code, Fields: fields, Body: body})
}

func (b testBroker) send(topic, body, properties string) *remoting.Command {
	b.t.Helper()
	return b.call(&fakePeer{}, remoting.ReqSendMessage, map[string]string{
		"topic": topic, "queueId": "0", "properties": properties, "defaultTopic": defaultTopic, "defaultTopicQueueNums": "2",
	}, []byte(body))
}

func (b testBroker) sendHeartbeat(p peer, client, group string, topics ...string) {
	b.t.Helper()
	var subs []subscription
	for _, topic := range topics {
		subs = append(subs, subscription{Topic: topic, Expression: "*"})
	}
	body, err := json.Marshal(map[string]any{"clientID": client, "consumerDataSet": []any{
		map[string]any{"groupName": group, "subscriptionDataSet": subs},
	}})
	if err != nil {
		b.t.Fatal(err)
	}
	if a := b.call(p, remoting.ReqHeartbeat, nil, body); a.Code != remoting.CodeSuccess {
		b.t.Fatalf("heartbeat: %d %s", a.Code, a.Remark)
	}
}

func (b testBroker) pullAtOffset(p peer, offset int64, flags int, subscription string) *remoting.Command {
	b.t.Helper()
	return b.call(p, remoting.ReqPullMessage, map[string]string{
		"consumerGroup": "g", "topic": "orders", "queueId": "0", "queueOffset": strconv.FormatInt(offset, 10),
		"maxMsgNums": "32", "sysFlag": strconv.Itoa(flags | pullFlagHasSubscription), "suspendTimeoutMillis": "20000",
		"subscription": subscription, "expressionType": "TAG",
	}, nil)
}

func (b testBroker) messageBodies(topic string) []string {
	var all []string
	for _, m := range b.Messages(topic) {
		all = append(all, string(m.Body))
	}
	return all
}

func TestStoredMessageEncoding(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		b.send("orders", "one", "a\x01"+"1\x02")
		b.send("orders", "two", "")
		a := b.pullAtOffset(&fakePeer{}, 0, 0, "*")
		got := primitive.DecodeMessage(a.Body)
		if len(got) != 2 {
			t.Fatalf("got %d messages, want 2", len(got))
		}
		for i, m := range got {
			want := b.Messages("orders")[i]
			if m.OffsetMsgId != want.ID || m.QueueOffset != int64(i) || string(m.Body) != string(want.Body) || m.Topic != "orders" ||
				m.StoreHost != "127.0.0.1:10911" || m.StoreTimestamp != time.Now().UnixMilli() {
				t.Errorf("message %d is %v, want %+v", i, m, want)
			}
		}
		if got[0].GetProperty("a") != "1" || got[1].CommitLogOffset != int64(got[0].StoreSize) {
			t.Errorf("got %v", got)
		}
	})
}

func TestLongPollWaitsForMessage(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		p := &fakePeer{}
		if a := b.pullAtOffset(p, 0, pullFlagSuspend, "yes"); a != nil {
			t.Fatalf("answered %d at once", a.Code)
		}
		b.send("orders", "x", "TAGS\x01no\x02")
		if len(p.answers()) != 0 {
			t.Errorf("answered for a message that does not match: %+v", p.answers()[0])
		}
		b.send("orders", "y", "TAGS\x01yes\x02")
		if len(p.answers()) != 1 || p.answers()[0].Code != remoting.CodeSuccess || p.answers()[0].Fields["nextBeginOffset"] != "2" {
			t.Fatalf("got %+v, want the second message", p.answers())
		}
		time.Sleep(time.Minute)
		if len(p.answers()) != 1 || len(b.waitingPulls) != 0 {
			t.Errorf("%d answers, %d queues with held pulls; want 1 and none", len(p.answers()), len(b.waitingPulls))
		}
	})
}

func TestLongPollEnds(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		p, gone := &fakePeer{}, &fakePeer{}
		b.pullAtOffset(p, 0, pullFlagSuspend, "yes")
		b.pullAtOffset(gone, 0, pullFlagSuspend, "yes")
		gone.isClosed = true
		b.removePeer(gone)
		b.send("orders", "x", "TAGS\x01no\x02")
		time.Sleep(20*time.Second - time.Millisecond)
		if len(p.answers()) != 0 {
			t.Errorf("answered too early")
		}
		time.Sleep(time.Millisecond)
		synctest.Wait()
		if len(p.answers()) != 1 || p.answers()[0].Code != remoting.CodePullRetry || p.answers()[0].Fields["nextBeginOffset"] != "1" {
			t.Errorf("got %+v, want one answer that passes over the message", p.answers())
		}
		if len(gone.answers()) != 0 {
			t.Errorf("a peer that is gone was answered")
		}
	})
}

func TestPullLimits(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		for i := range 900 {
			b.send("orders", strconv.Itoa(i), "TAGS\x01t"+strconv.Itoa(i%2)+"\x02")
		}
		tests := []struct {
			sub  string
			n    int
			next string
			code int
		}{
			{"*", maxPullMessages, "32", remoting.CodeSuccess},
			{"t1", maxPullMessages, "64", remoting.CodeSuccess},
			{"none", 0, "800", remoting.CodePullRetry},
		}
		for _, tt := range tests {
			a := b.pullAtOffset(&fakePeer{}, 0, 0, tt.sub)
			if n := len(primitive.DecodeMessage(a.Body)); n != tt.n || a.Fields["nextBeginOffset"] != tt.next || a.Code != tt.code {
				t.Errorf("%s: %d messages, next %s, code %d; want %+v", tt.sub, n, a.Fields["nextBeginOffset"], a.Code, tt)
			}
		}
		b.Trim("orders", 100)
		if a := b.pullAtOffset(&fakePeer{}, 5, 0, "*"); a.Code != remoting.CodePullOffsetMoved || a.Fields["nextBeginOffset"] != "800" {
			t.Errorf("a pull of what is trimmed: code %d, next %s; want %d and 800", a.Code, a.Fields["nextBeginOffset"], remoting.CodePullOffsetMoved)
		}
		if a := b.pullAtOffset(&fakePeer{}, 899, 0, "*"); a.Code != remoting.CodeSuccess {
			t.Errorf("a pull of the last: code %d", a.Code)
		}
	})
}

func TestPullOfLargeMessages(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		big := string(make([]byte, maxPullBytes))
		b.send("orders", big, "")
		b.send("orders", big, "")
		if a := b.pullAtOffset(&fakePeer{}, 0, 0, "*"); a.Fields["nextBeginOffset"] != "1" {
			t.Errorf("next %s, want one message at a time", a.Fields["nextBeginOffset"])
		}
	})
}

func TestDelayLevels(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		for _, level := range []string{"2", "1", "9", "0", "-3"} {
			b.send("orders", "level "+level, "DELAY\x01"+level+"\x02")
		}
		steps := []struct {
			sleep time.Duration
			want  []string
		}{
			{0, []string{"level 0", "level -3"}},
			{time.Second - 1, []string{"level 0", "level -3"}},
			{1, []string{"level 0", "level -3", "level 1"}},
			{4 * time.Second, []string{"level 0", "level -3", "level 1", "level 2"}},
			// The last existing level.
			{25 * time.Second, []string{"level 0", "level -3", "level 1", "level 2", "level 9"}},
		}
		for _, step := range steps {
			time.Sleep(step.sleep)
			synctest.Wait()
			if got := b.messageBodies("orders"); !slices.Equal(got, step.want) {
				t.Errorf("after another %v: %q, want %q", step.sleep, got, step.want)
			}
		}
	})
}

func TestStepClock(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		b.send("orders", "later", "DELAY\x01"+"4\x02")
		b.StepClock(30 * time.Second)
		synctest.Wait()
		if got := b.messageBodies("orders"); len(got) != 1 {
			t.Errorf("the step has delivered %q", got)
		}
		if got, want := b.Messages("orders")[0].Stored, time.Now().Add(30*time.Second).UnixMilli(); got != want {
			t.Errorf("stored at %d, want the stepped clock's %d", got, want)
		}
	})
}

func TestSendBackSchedulesRetry(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		b.send("orders", "again", "colour\x01"+"blue\x02")
		back := func(m Message, level int) {
			t.Helper()
			offset, err := strconv.ParseInt(m.ID[16:], 16, 64)
			if err != nil {
				t.Fatal(err)
			}
			a := b.call(&fakePeer{}, remoting.ReqSendMessageBack, map[string]string{
				"group": "g", "offset": strconv.FormatInt(offset, 10), "delayLevel": strconv.Itoa(level), "maxReconsumeTimes": "2",
			}, nil)
			if a.Code != remoting.CodeSuccess {
				t.Fatalf("%d %s", a.Code, a.Remark)
			}
		}
		first := b.Messages("orders")[0]
		back(first, 0)
		time.Sleep(10 * time.Second) // the delay of level 3
		synctest.Wait()
		if n := len(b.Messages("%RETRY%g")); n != 1 {
			t.Fatalf("%d retries after 10 s, want 1", n)
		}
		second := b.Messages("%RETRY%g")[0]
		if p := second.Properties; second.Reconsumed != 1 || p["RETRY_TOPIC"] != "orders" || p["ORIGIN_MESSAGE_ID"] != first.ID ||
			p["colour"] != "blue" || p["DELAY"] != "3" || second.Stored == first.Stored {
			t.Errorf("the retry is %+v", second)
		}
		back(second, 1) // the consumer chooses the delay level
		time.Sleep(time.Second)
		synctest.Wait()
		third := b.Messages("%RETRY%g")[1]
		if third.Reconsumed != 2 || third.Properties["ORIGIN_MESSAGE_ID"] != first.ID {
			t.Errorf("the second retry is %+v", third)
		}
		back(third, 0)
		dead := b.Messages("%DLQ%g")
		if len(dead) != 1 || dead[0].Properties["RETRY_TOPIC"] != "orders" {
			t.Errorf("dead letters: %+v", dead)
		}
	})
}

func TestFirstMessageCreatesTopic(t *testing.T) {
	withTestBroker(t, Options{}, func(b testBroker) {
		if a := b.send("fresh", "x", ""); a.Code != remoting.CodeSuccess {
			t.Fatalf("%d %s", a.Code, a.Remark)
		}
		if n := len(b.MaxOffsets("fresh")); n != 2 {
			t.Errorf("%d queues, want the 2 that the client asks for", n)
		}
		if got := b.Topics(); !slices.Equal(got, []string{"fresh", "orders"}) {
			t.Errorf("topics %q", got)
		}
		if a := b.send(scheduleTopic, "x", ""); a.Code == remoting.CodeSuccess {
			t.Error("the broker's own topic was written to")
		}
	})
}
