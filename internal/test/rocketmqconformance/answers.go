package rocketmqconformance

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// sendRaw sends messages with the given bodies to queue 0 of a topic.
func (s *suite) sendRaw(t testing.TB, w *rawConn, topic string, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		var a frame
		eventually.True(t, "the broker accepts the request", func() bool {
			a = w.call(t, 310, map[string]string{
				"a": s.uniqueName("p-raw"), "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "0",
				"g": strconv.FormatInt(time.Now().UnixMilli(), 10), "h": "0", "i": "TAGS\x01" + body + "\x02", "j": "0", "k": "false", "m": "false",
			}, []byte(body))
			return a.Code != codeBrokerBusy
		})
		if a.Code != 0 {
			t.Fatalf("send failed with code %d: %s", a.Code, a.Remark)
		}
	}
}

func checkResponseCode(t testing.TB, what string, a frame, code int) {
	t.Helper()
	if a.Code != code {
		t.Errorf("%s: got response code %d (%s), want %d", what, a.Code, a.Remark, code)
	}
}

func checkNumberField(t testing.TB, what string, a frame, field string, n int64) {
	t.Helper()
	if got := a.intField(field); a.Code != 0 && got < 0 || got != n {
		t.Errorf("%s: response code %d (%s): field %s is %d, want %d", what, a.Code, a.Remark, field, got, n)
	}
}

func (s *suite) testRoute(t *testing.T) {
	topic := s.createTopic(t, "route", 3)
	w := dial(t, s.NameServer)
	a := w.call(t, 105, map[string]string{"topic": topic}, nil)
	checkResponseCode(t, "route", a, 0)
	var got struct {
		Queues []struct {
			Read  int `json:"readQueueNums"`
			Write int `json:"writeQueueNums"`
			Perm  int `json:"perm"`
		} `json:"queueDatas"`
	}
	// The broker's addresses have numeric keys without quotes, which is not valid JSON. The order
	// of the other parts varies.
	if i := slices.Index(a.body, '{'); i < 0 {
		t.Fatalf("the route is not a JSON object: %q", a.body)
	}
	if err := json.Unmarshal(a.body, &got); err == nil {
		if len(got.Queues) != 1 || got.Queues[0].Read != 3 || got.Queues[0].Write != 3 || got.Queues[0].Perm != 6 {
			t.Errorf("unexpected route for a topic with 3 queues: %s", a.body)
		}
	}
	checkResponseCode(t, "route of a topic that does not exist", w.call(t, 105, map[string]string{"topic": s.uniqueName("nowhere")}, nil), 17)
}

func (s *suite) testOffsets(t *testing.T) {
	topic, group := s.createTopic(t, "offsets", 2), s.createGroup(t, "offsets")
	w := dial(t, s.Broker)
	checkNumberField(t, "maximum offset of an empty queue", w.call(t, 30, queueFields(topic, 0), nil), "offset", 0)
	s.sendRaw(t, w, topic, "a", "b", "c")
	eventually.True(t, "the maximum offset of the queue is 3", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 3 })
	checkNumberField(t, "min", w.call(t, 31, queueFields(topic, 0), nil), "offset", 0)
	checkNumberField(t, "maximum offset of the queue without messages", w.call(t, 30, queueFields(topic, 1), nil), "offset", 0)
	for _, n := range []int64{2, 1} { // an offset may also decrease
		checkResponseCode(t, "commit", w.call(t, 15, queueFields(topic, 0, "consumerGroup", group, "commitOffset", strconv.FormatInt(n, 10)), nil), 0)
		checkNumberField(t, "committed", w.call(t, 14, queueFields(topic, 0, "consumerGroup", group), nil), "offset", n)
	}
	const absent, large = 1 << 20, math.MaxInt64 // members record the holder of a lock in this way
	checkResponseCode(t, "commit for a queue that does not exist", w.call(t, 15, queueFields(topic, absent, "consumerGroup", group, "commitOffset", strconv.FormatInt(large, 10)), nil), 0)
	checkNumberField(t, "committed there", w.call(t, 14, queueFields(topic, absent, "consumerGroup", group), nil), "offset", large)
}

func (s *suite) testMissingOffsets(t *testing.T) {
	topic, group := s.createTopic(t, "young", 2), s.createGroup(t, "young")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b")
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	checkNumberField(t, "offset of a group without commits, while the first message of the queue still exists", w.call(t, 14, queueFields(topic, 0, "consumerGroup", group), nil), "offset", 0)
	checkResponseCode(t, "offset of a group without commits, with setZeroIfNotFound=false",
		w.call(t, 14, queueFields(topic, 0, "consumerGroup", group, "setZeroIfNotFound", "false"), nil), 22)
}

func (s *suite) testSearchOffsetByTime(t *testing.T) {
	topic := s.createTopic(t, "search", 1)
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b")
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	at := func(d time.Duration) map[string]string {
		return queueFields(topic, 0, "timestamp", strconv.FormatInt(time.Now().Add(d).UnixMilli(), 10))
	}
	checkNumberField(t, "offset search for a time one hour ago", w.call(t, 29, at(-time.Hour), nil), "offset", 0)
	checkNumberField(t, "offset search for a time one hour from now", w.call(t, 29, at(time.Hour), nil), "offset", 2)
}

// pullFields returns the fields of a pull for up to 10 messages. more contains further fields.
func pullFields(topic, group string, offset int64, sysFlag int, more ...string) map[string]string {
	return queueFields(topic, 0, append([]string{
		"consumerGroup", group, "queueOffset", strconv.FormatInt(offset, 10), "maxMsgNums", "10",
		"sysFlag", strconv.Itoa(sysFlag), "commitOffset", "0", "suspendTimeoutMillis", "20000", "subscription", "*",
		"subVersion", "0", "expressionType", "TAG",
	}, more...)...)
}

const (
	flagCommit       = 1
	flagLongPoll     = 2
	flagSubscription = 4
)

func messageBodies(a frame) []string {
	var all []string
	for _, m := range primitive.DecodeMessage(a.body) {
		all = append(all, string(m.Body))
	}
	return all
}

func (s *suite) testPull(t *testing.T) {
	topic, group := s.createTopic(t, "pull", 1), s.createGroup(t, "pull")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b", "c", "d")
	eventually.True(t, "the maximum offset of the queue is 4", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 4 })
	a := w.call(t, 11, pullFields(topic, group, 1, flagSubscription, "maxMsgNums", "2"), nil)
	checkResponseCode(t, "pull", a, 0)
	if got := messageBodies(a); !slices.Equal(got, []string{"b", "c"}) {
		t.Errorf("got messages %q, want b and c", got)
	}
	checkNumberField(t, "pull", a, "nextBeginOffset", 3)
	checkNumberField(t, "pull", a, "minOffset", 0)
	checkNumberField(t, "pull", a, "maxOffset", 4)

	a = w.call(t, 11, pullFields(topic, group, 0, flagSubscription, "subscription", "b || d"), nil)
	if got := messageBodies(a); a.Code != 0 || !slices.Equal(got, []string{"b", "d"}) {
		t.Errorf("got response code %d (%s) and messages %q, want b and d", a.Code, a.Remark, got)
	}
	a = w.call(t, 11, pullFields(topic, group, 0, flagSubscription, "subscription", "x"), nil)
	checkResponseCode(t, "pull with a tag that matches no message", a, 20)
	if got := a.intField("nextBeginOffset"); got != 4 {
		t.Errorf("the next offset after a pull without a match is %d, want 4", got)
	}
}

func (s *suite) testLongPoll(t *testing.T) {
	topic, group := s.createTopic(t, "waits", 1), s.createGroup(t, "waits")
	w, other := dial(t, s.Broker), dial(t, s.Broker)
	checkResponseCode(t, "pull at the end of the queue without long polling", w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil), 19)

	begin := time.Now()
	a := w.call(t, 11, pullFields(topic, group, 0, flagSubscription|flagLongPoll, "suspendTimeoutMillis", "300"), nil)
	checkResponseCode(t, "long poll that times out", a, 19)
	if waited := time.Since(begin); waited < 250*time.Millisecond {
		t.Errorf("the long poll returned after %v, before its timeout", waited)
	}
	// The message that does not match is skipped. If the pull is already waiting, this happens
	// without an answer; otherwise the pull gets a separate answer.
	id := w.sendRequest(t, 11, pullFields(topic, group, 0, flagSubscription|flagLongPoll, "subscription", "yes"), nil)
	s.sendRaw(t, other, topic, "no", "yes")
	a = w.awaitFrame(t, func(f frame) bool { return f.Flag&1 == 1 && f.Opaque == id })
	if a.Code == 20 {
		a = w.call(t, 11, pullFields(topic, group, 1, flagSubscription|flagLongPoll, "subscription", "yes"), nil)
	}
	if got := messageBodies(a); !slices.Equal(got, []string{"yes"}) {
		t.Errorf(`the long poll returned messages %q, want "yes"`, got)
	}
	checkNumberField(t, "long poll that receives a message", a, "nextBeginOffset", 2)
}

func (s *suite) testPullOutOfRange(t *testing.T) {
	topic, group := s.createTopic(t, "outside", 1), s.createGroup(t, "outside")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b")
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	a := w.call(t, 11, pullFields(topic, group, 7, flagSubscription|flagLongPoll), nil)
	checkResponseCode(t, "pull beyond the end of the queue", a, 21)
	if got := a.intField("nextBeginOffset"); got != 2 {
		t.Errorf("the next offset is %d, want 2", got)
	}
	checkResponseCode(t, "pull from a topic that does not exist", w.call(t, 11, pullFields(s.uniqueName("nowhere"), group, 0, flagSubscription), nil), 17)
}

func (s *suite) testPullCommitsOffset(t *testing.T) {
	topic, group := s.createTopic(t, "commits", 1), s.createGroup(t, "commits")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b")
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	fields := pullFields(topic, group, 1, flagSubscription|flagLongPoll|flagCommit, "commitOffset", "1")
	checkResponseCode(t, "pull", w.call(t, 11, fields, nil), 0)
	checkNumberField(t, "committed", w.call(t, 14, queueFields(topic, 0, "consumerGroup", group), nil), "offset", 1)
}

func (s *suite) testPullWithoutSubscription(t *testing.T) {
	topic, group := s.createTopic(t, "stranger", 1), s.createGroup(t, "stranger")
	w := dial(t, s.Broker)
	checkResponseCode(t, "pull without a subscription, before any member has registered one", w.call(t, 11, pullFields(topic, group, 0, 0), nil), 24)
	checkResponseCode(t, "heartbeat", w.call(t, 34, nil, heartbeatBody("me", group, topic)), 0)
	checkResponseCode(t, "pull that uses the subscription from the heartbeat", w.call(t, 11, pullFields(topic, group, 0, 0), nil), 19)
}

// groupMembers returns the members of a group.
func groupMembers(t testing.TB, w *rawConn, group string) []string {
	t.Helper()
	a := w.call(t, 38, map[string]string{"consumerGroup": group}, nil)
	var got struct {
		IDs []string `json:"consumerIdList"`
	}
	if a.Code == 0 {
		if err := json.Unmarshal(a.body, &got); err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(got.IDs)
	return got.IDs
}

// awaitRebalanceNotice waits for the notification that the members of a group have changed.
func awaitRebalanceNotice(t testing.TB, w *rawConn, group string) {
	t.Helper()
	w.awaitFrame(t, func(f frame) bool { return f.Flag&1 == 0 && f.Code == 40 && f.Fields["consumerGroup"] == group })
}

func (s *suite) testGroupMembers(t *testing.T) {
	topic, group := s.createTopic(t, "members", 1), s.createGroup(t, "members")
	a, b := dial(t, s.Broker), dial(t, s.Broker)
	checkResponseCode(t, "members of an empty group", a.call(t, 38, map[string]string{"consumerGroup": group}, nil), 1)
	checkResponseCode(t, "heartbeat", a.call(t, 34, nil, heartbeatBody("one", group, topic)), 0)
	awaitRebalanceNotice(t, a, group)
	checkResponseCode(t, "heartbeat", b.call(t, 34, nil, heartbeatBody("two", group, topic)), 0)
	awaitRebalanceNotice(t, a, group)
	if got := groupMembers(t, a, group); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf(`got members %q, want clients "one" and "two"`, got)
	}
	if err := b.conn.Close(); err != nil {
		t.Fatal(err)
	}
	awaitRebalanceNotice(t, a, group) // the end of the connection ends the membership
	eventually.True(t, "only the connected client remains a member", func() bool { return slices.Equal(groupMembers(t, a, group), []string{"one"}) })
}

func (s *suite) testUnregister(t *testing.T) {
	topic, group := s.createTopic(t, "unregister", 1), s.createGroup(t, "unregister")
	a, b := dial(t, s.Broker), dial(t, s.Broker)
	checkResponseCode(t, "heartbeat", a.call(t, 34, nil, heartbeatBody("one", group, topic)), 0)
	checkResponseCode(t, "heartbeat", b.call(t, 34, nil, heartbeatBody("two", group, topic)), 0)
	awaitRebalanceNotice(t, a, group)
	awaitRebalanceNotice(t, a, group)
	gone := map[string]string{"clientID": "two", "consumerGroup": group}
	checkResponseCode(t, "unregister a member over another client's connection", dial(t, s.Broker).call(t, 35, gone, nil), 0)
	if got := groupMembers(t, a, group); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf(`got members %q, want clients "one" and "two" to remain`, got)
	}
	checkResponseCode(t, "unregister", b.call(t, 35, gone, nil), 0)
	awaitRebalanceNotice(t, a, group)
	if got := groupMembers(t, a, group); !slices.Equal(got, []string{"one"}) {
		t.Errorf(`got members %q, want only client "one"`, got)
	}
}

func (s *suite) testInvalidSends(t *testing.T) {
	topic := s.createTopic(t, "refused", 2)
	w := dial(t, s.Broker)
	fields := queueFields(topic, 2, "producerGroup", s.uniqueName("p-raw"), "defaultTopic", "nowhere", "defaultTopicQueueNums", "4",
		"sysFlag", "0", "bornTimestamp", "1", "flag", "0", "properties", "", "reconsumeTimes", "0")
	checkResponseCode(t, "send to a queue that does not exist", w.call(t, 10, fields, []byte("x")), 29)
	fields["queueId"] = "0"
	checkResponseCode(t, "send a message without a body", w.call(t, 10, fields, nil), 1)
	fields["topic"] = s.uniqueName("nowhere")
	checkResponseCode(t, "send to a topic that does not exist", w.call(t, 10, fields, []byte("x")), 17)
	fields["topic"] = "no good"
	checkResponseCode(t, "send to a topic with a space in its name", w.call(t, 10, fields, []byte("x")), 29)
	fields["topic"] = "SCHEDULE_TOPIC_XXXX"
	checkResponseCode(t, "send to a system topic of the broker", w.call(t, 10, fields, []byte("x")), 16)
	fields["topic"], fields["properties"] = topic, "k\x01"+strings.Repeat("v", 1<<15)+"\x02"
	checkResponseCode(t, "send a message whose properties are too long", w.call(t, 10, fields, []byte("x")), 13)
}

func (s *suite) testAddedQueues(t *testing.T) {
	topic := s.createTopic(t, "added", 1)
	s.setQueueCount(t, topic, 3)
	p, err := producer.NewDefaultProducer(producer.WithNsResolver(s.nameServerResolver()), producer.WithGroupName(s.uniqueName("p-added")),
		producer.WithInstanceName(s.uniqueName("p-added")), producer.WithQueueSelector(producer.NewManualQueueSelector()))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	m := newMessages(topic, "x")[0]
	m.Queue = &primitive.MessageQueue{Topic: topic, BrokerName: "broker-a", QueueId: 2}
	if r := send(t, p, m)[0]; r.MessageQueue.QueueId != 2 {
		t.Errorf("the message went to queue %d, want 2", r.MessageQueue.QueueId)
	}
}
