package rocketmqconformance

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testMissingTopicsAndGroups sends requests for topics, queues and groups that do not exist. The broker answers
// them in different ways.
func (s *suite) testMissingTopicsAndGroups(t *testing.T) {
	topic, group, nowhere := s.createTopic(t, "there", 2), s.createGroup(t, "there"), s.uniqueName("nowhere")
	w := dial(t, s.Broker)
	tests := []struct {
		name   string
		code   int
		fields map[string]string
		want   int
	}{
		{"query the offset of an empty queue", 14, queueFields(topic, 0, "consumerGroup", group), 22},
		{"query the offset of an unknown group", 14, queueFields(topic, 0, "consumerGroup", nowhere), 22},
		{"query the offset of an unknown topic", 14, queueFields(nowhere, 0, "consumerGroup", group), 22},
		{"query the offset of an unknown queue", 14, queueFields(topic, 9, "consumerGroup", group), 22},
		{"commit an offset for an unknown topic", 15, queueFields(nowhere, 0, "consumerGroup", group, "commitOffset", "1"), 17},
		{"commit an offset for an unknown queue", 15, queueFields(topic, 9, "consumerGroup", group, "commitOffset", "1"), 0},
		{"commit an offset for an unknown group", 15, queueFields(topic, 0, "consumerGroup", nowhere, "commitOffset", "1"), 26},
		{"commit an offset beyond the end of the queue", 15, queueFields(topic, 1, "consumerGroup", group, "commitOffset", "100"), 0},
		{"maximum offset of an unknown topic", 30, queueFields(nowhere, 0), 0},
		{"maximum offset of an unknown queue", 30, queueFields(topic, 9), 0},
		{"minimum offset of an unknown topic", 31, queueFields(nowhere, 0), 0},
		{"offset search in an unknown topic", 29, queueFields(nowhere, 0, "timestamp", "1"), 0},
		{"list the connections of an unknown group", 203, map[string]string{"consumerGroup": nowhere}, 206},
		{"view an unknown message", 33, map[string]string{"offset": "9999999999"}, 1},
	}
	for _, tt := range tests {
		a := w.call(t, tt.code, tt.fields, nil)
		checkResponseCode(t, tt.name, a, tt.want)
		if tt.want == 0 && tt.code != 15 && a.intField("offset") != 0 {
			t.Errorf("%s: got offset %q, want 0", tt.name, a.Fields["offset"])
		}
	}
}

// testUnusualRequests tests requests that the broker refuses.
func (s *suite) testUnusualRequests(t *testing.T) {
	topic, group := s.createTopic(t, "odd", 1), s.createGroup(t, "odd")
	w := dial(t, s.Broker)
	queue9 := pullFields(topic, group, 0, flagSubscription)
	queue9["queueId"] = "9"
	checkResponseCode(t, "pull from a queue that does not exist", w.call(t, 11, queue9, nil), 29)
	a := w.call(t, 11, pullFields(topic, group, 5, flagSubscription), nil)
	checkResponseCode(t, "pull beyond the end of an empty queue", a, 21)
	if got := a.intField("nextBeginOffset"); got != 0 {
		t.Errorf("the next offset is %d, want 0", got)
	}
	s.sendRaw(t, w, topic, "a")
	eventually.True(t, "the maximum offset of the queue is 1", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 1 })
	a = w.call(t, 11, pullFields(topic, group, -1, flagSubscription), nil)
	checkResponseCode(t, "pull before the start of the queue", a, 21)
	checkResponseCode(t, "pull that creates its consumer group automatically", w.call(t, 11, pullFields(topic, s.uniqueName("g-new"), 1, flagSubscription), nil), 19)
	back := map[string]string{
		"group": group, "offset": "9999999999", "delayLevel": "0", "originMsgId": "x", "originTopic": topic, "unitMode": "false",
		"maxReconsumeTimes": "3",
	}
	checkResponseCode(t, "send back a message that does not exist", w.call(t, 36, back, nil), 1)
}

// testTopicPermissions tests a topic that is first read-only and then write-only.
func (s *suite) testTopicPermissions(t *testing.T) {
	topic, group := s.createTopic(t, "perm", 1), s.createGroup(t, "perm")
	w := dial(t, s.Broker)
	allow := func(perm string) {
		t.Helper()
		checkResponseCode(t, "change", w.call(t, 17, map[string]string{
			"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": perm,
			"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
		}, nil), 0)
		var got struct {
			Perm int `json:"perm"`
		}
		decodeBody(t, w.call(t, 351, map[string]string{"topic": topic}, nil), &got)
		if strconv.Itoa(got.Perm) != perm {
			t.Errorf("the topic has the permission %d, want %s", got.Perm, perm)
		}
	}
	allow("4")
	s.sendRaw(t, w, topic, "a") // clients would not send it, because the route contains the permission
	eventually.True(t, "the read-only topic can be pulled", func() bool { return w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil).Code == 0 })
	allow("2")
	s.sendRaw(t, w, topic, "a")
	checkResponseCode(t, "pull", w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil), 16)
}

// testBrokerProperties tests the properties that the broker adds to different kinds of messages.
func (s *suite) testBrokerProperties(t *testing.T) {
	topic, group := s.createTopic(t, "props", 1), s.createGroup(t, "props")
	box, _ := s.startConsumer(t, group, "props", topic, consumer.MessageSelector{}, func(m *primitive.MessageExt) consumer.ConsumeResult {
		if string(m.Body) == "retry" && m.ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater
		}
		return consumer.ConsumeSuccess
	})
	p := s.startProducer(t, "props")
	all := newMessages(topic, "plain", "retry", "delay", "batch", "batch")
	all[2].WithDelayTimeLevel(1)
	send(t, p, all[:3]...)
	if _, err := p.SendSync(t.Context(), all[3:]...); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "all messages are handled", func() bool { return len(box.list()) >= 6 })
	const always = "CLUSTER MSG_REGION TRACE_ON UNIQ_KEY"
	wanted := map[string]string{
		"plain 0": always, "retry 0": always, "batch 0": "CLUSTER MSG_REGION TRACE_ON",
		"delay 0": "CLUSTER DELAY MSG_REGION REAL_QID REAL_TOPIC TRACE_ON UNIQ_KEY",
		"retry 1": "CLUSTER DELAY MSG_REGION ORIGIN_MESSAGE_ID REAL_QID REAL_TOPIC RETRY_TOPIC TRACE_ON UNIQ_KEY WAIT",
	}
	for _, m := range box.list() {
		kind := string(m.Body) + " " + string(rune('0'+m.ReconsumeTimes))
		properties := m.GetProperties()
		for _, byClient := range []string{"MIN_OFFSET", "MAX_OFFSET", "CONSUME_START_TIME"} {
			delete(properties, byClient)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(properties)), " "); got != wanted[kind] {
			t.Errorf("message %q has the properties %s, want %s", kind, got, wanted[kind])
		}
		if level := properties["DELAY"]; kind == "delay 0" && level != "1" || kind == "retry 1" && level != "3" {
			t.Errorf("message %q has the unexpected delay level %q", kind, level)
		}
	}
}
