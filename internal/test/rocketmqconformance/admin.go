package rocketmqconformance

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// numericKeyPattern matches numeric keys, which the broker writes without quotes.
var numericKeyPattern = regexp.MustCompile(`([{,])(\d+):`)

// decodeBody parses the body of an answer.
func decodeBody(t testing.TB, a frame, into any) {
	t.Helper()
	if a.Code != 0 {
		t.Fatalf("unexpected response code %d (%s)", a.Code, a.Remark)
	}
	if err := json.Unmarshal(numericKeyPattern.ReplaceAll(a.body, []byte(`$1"$2":`)), into); err != nil {
		t.Fatalf("%v: %s", err, a.body)
	}
}

// queueEntryPattern matches an entry of a table with queues as keys.
var queueEntryPattern = regexp.MustCompile(`\{"brokerName":"([^"]+)","queueId":(\d+),"topic":"([^"]+)"\}:(\{[^{}]*\}|-?\d+)`)

// parseQueueTable returns the entries for a topic from the table in an answer, by queue.
func parseQueueTable[V any](t testing.TB, a frame, topic string) map[int]V {
	t.Helper()
	checkResponseCode(t, "request for an offset table", a, 0)
	all := map[int]V{}
	for _, m := range queueEntryPattern.FindAllSubmatch(a.body, -1) {
		id, err := strconv.Atoi(string(m[2]))
		var v V
		if err == nil {
			err = json.Unmarshal(m[4], &v)
		}
		if err != nil {
			t.Fatalf("%v: %s", err, m[0])
		}
		if string(m[3]) == topic && string(m[1]) == "broker-a" {
			all[id] = v
		}
	}
	return all
}

// testGroupSettings tests the settings of consumer groups and the state after a group is deleted.
func (s *suite) testGroupSettings(t *testing.T) {
	topic, group := s.createTopic(t, "groups", 1), s.createGroup(t, "groups")
	w := dial(t, s.Broker)
	settings := func(name string) (got map[string]any) {
		var all struct {
			Groups map[string]map[string]any `json:"subscriptionGroupTable"`
		}
		decodeBody(t, w.call(t, 201, nil, nil), &all)
		return all.Groups[name]
	}
	names := "attributes brokerId consumeBroadcastEnable consumeEnable consumeFromMinEnable consumeMessageOrderly consumeTimeoutMinute " +
		"groupName groupRetryPolicy groupSysFlag notifyConsumerIdsChangedEnable retryMaxTimes retryQueueNums whichBrokerWhenConsumeSlowly"
	if got := fmt.Sprint(slices.Sorted(maps.Keys(settings(group)))); got != "["+names+"]" {
		t.Errorf("unexpected names of group settings: %s", got)
	}
	s.sendRaw(t, w, topic, "a", "b")
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	checkResponseCode(t, "commit", w.call(t, 15, queueFields(topic, 0, "consumerGroup", group, "commitOffset", "1"), nil), 0)

	checkResponseCode(t, "update", w.call(t, 200, nil, fmt.Appendf(nil, `{"groupName":%q,"consumeEnable":false,"retryMaxTimes":3}`, group)), 0)
	if got := settings(group); got["retryMaxTimes"] != 3.0 || got["consumeEnable"] != false || got["consumeTimeoutMinute"] != 15.0 {
		t.Errorf("unexpected group settings after the update: %v", got)
	}
	var one map[string]any
	decodeBody(t, w.call(t, 352, map[string]string{"group": group}, nil), &one)
	if one["retryMaxTimes"] != 3.0 {
		t.Errorf("unexpected settings in the response for a single group: %v", one)
	}
	checkResponseCode(t, "pull by a group with consumeEnable=false", w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil), 16)

	committed := func() frame {
		return w.call(t, 14, queueFields(topic, 0, "consumerGroup", group, "setZeroIfNotFound", "false"), nil)
	}
	checkResponseCode(t, "delete", w.call(t, 207, map[string]string{"groupName": group}, nil), 0)
	if got := settings(group); got != nil {
		t.Errorf("the deleted group still has settings: %v", got)
	}
	checkNumberField(t, "offset of a deleted group", committed(), "offset", 1)
	checkResponseCode(t, "delete the group with its offsets", w.call(t, 207, map[string]string{"groupName": group, "cleanOffset": "true"}, nil), 0)
	checkResponseCode(t, "offset of a group that was deleted with its offsets", committed(), 22)
	checkResponseCode(t, "pull that recreates the deleted group", w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil), 0)
}

// testGroupSubscriptions tests the requests for the members of a group and their subscriptions.
func (s *suite) testGroupSubscriptions(t *testing.T) {
	topic, group := s.createTopic(t, "subs", 1), s.createGroup(t, "subs")
	w := dial(t, s.Broker)
	checkResponseCode(t, "heartbeat", w.call(t, 34, nil, heartbeatBody("me@1", group, topic)), 0)
	var got struct {
		Members []struct {
			ID   string `json:"clientId"`
			Addr string `json:"clientAddr"`
		} `json:"connectionSet"`
		Subscriptions map[string]map[string]any `json:"subscriptionTable"`
		Kind          string                    `json:"consumeType"`
		Model         string                    `json:"messageModel"`
		Where         string                    `json:"consumeFromWhere"`
	}
	decodeBody(t, w.call(t, 203, map[string]string{"consumerGroup": group}, nil), &got)
	if len(got.Members) != 1 || got.Members[0].ID != "me@1" || got.Members[0].Addr != w.conn.LocalAddr().String() {
		t.Errorf("got members %+v, want client me@1 at address %s", got.Members, w.conn.LocalAddr())
	}
	if got.Kind != "CONSUME_PASSIVELY" || got.Model != "CLUSTERING" || got.Where != "CONSUME_FROM_LAST_OFFSET" {
		t.Errorf("got %+v", got)
	}
	wanted := map[string]any{
		"classFilterMode": false, "codeSet": []any{}, "expressionType": "TAG", "subString": "*", "subVersion": 1.0, "tagsSet": []any{}, "topic": topic,
	}
	if sub := got.Subscriptions[topic]; len(got.Subscriptions) != 1 || fmt.Sprint(sub) != fmt.Sprint(wanted) {
		t.Errorf("got subscriptions %v, want %v", got.Subscriptions, wanted)
	}
	var who struct {
		Groups []string `json:"groupList"`
	}
	checkResponseCode(t, "commit", w.call(t, 15, queueFields(topic, 0, "consumerGroup", group, "commitOffset", "0"), nil), 0)
	decodeBody(t, w.call(t, 300, map[string]string{"topic": topic}, nil), &who)
	if !slices.Contains(who.Groups, group) { // RocketMQ 5.3.3 erroneously also returns the topic
		t.Errorf("the group is missing from the consumer groups of the topic: %q", who.Groups)
	}
}

// testConsumerProgress tests the requests with which consoles show topics and the progress of groups.
func (s *suite) testConsumerProgress(t *testing.T) {
	topic, group := s.createTopic(t, "progress", 2), s.createGroup(t, "progress")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b", "c")
	eventually.True(t, "the maximum offset of the queue is 3", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 3 })

	stats := parseQueueTable[map[string]int64](t, w.call(t, 202, map[string]string{"topic": topic}, nil), topic)
	if q := stats[0]; len(stats) != 2 || q["maxOffset"] != 3 || q["minOffset"] != 0 || q["lastUpdateTimestamp"] == 0 || stats[1]["maxOffset"] != 0 {
		t.Errorf("unexpected topic statistics: %v", stats)
	}
	checkResponseCode(t, "statistics of a topic that does not exist", w.call(t, 202, map[string]string{"topic": s.uniqueName("nowhere")}, nil), 17)

	come := func(fields ...string) map[int]map[string]int64 {
		return parseQueueTable[map[string]int64](t, w.call(t, 208, queueFields("", 0, append(fields, "consumerGroup", group)...), nil), topic)
	}
	if got := come(); len(got) != 0 {
		t.Errorf("got consume statistics %v for a group without a commit, want none", got)
	}
	checkResponseCode(t, "commit", w.call(t, 15, queueFields(topic, 0, "consumerGroup", group, "commitOffset", "2"), nil), 0)
	for _, got := range []map[int]map[string]int64{come(), come("topic", topic)} {
		if q := got[0]; len(got) != 2 || q["brokerOffset"] != 3 || q["consumerOffset"] != 2 || q["pullOffset"] != 2 || q["lastTimestamp"] == 0 {
			t.Errorf("unexpected consume statistics of the group: %v", got)
		}
	}
	var all struct {
		Offsets map[string]map[string]int64 `json:"offsetTable"`
	}
	decodeBody(t, w.call(t, 43, nil, nil), &all)
	if got := all.Offsets[topic+"@"+group]; !maps.Equal(got, map[string]int64{"0": 2}) {
		t.Errorf("unexpected offsets of the group in the table of all offsets: %v", got)
	}
	var topics struct {
		Names []string `json:"topicList"`
	}
	decodeBody(t, w.call(t, 343, map[string]string{"group": group}, nil), &topics)
	if !slices.Equal(topics.Names, []string{topic}) {
		t.Errorf("unexpected topics of the group: %q", topics.Names)
	}
	decodeBody(t, dial(t, s.NameServer).call(t, 206, nil, nil), &topics)
	if !slices.Contains(topics.Names, topic) {
		t.Errorf("the topic is missing from the topic list %q", topics.Names)
	}
}

// testResetOffsets sets the offsets of a group as operators do: to those of another group, to a time and
// to an offset.
func (s *suite) testResetOffsets(t *testing.T) {
	topic, group, other := s.createTopic(t, "move", 2), s.createGroup(t, "move"), s.createGroup(t, "moved")
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a", "b", "c")
	eventually.True(t, "the maximum offset of the queue is 3", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 3 })
	commit := func(offset string) {
		checkResponseCode(t, "commit", w.call(t, 15, queueFields(topic, 0, "consumerGroup", group, "commitOffset", offset), nil), 0)
	}
	committed := func(what, group string, offset int64) {
		t.Helper()
		checkNumberField(t, what, w.call(t, 14, queueFields(topic, 0, "consumerGroup", group), nil), "offset", offset)
	}
	commit("2")
	clone := map[string]string{"srcGroup": group, "destGroup": other, "topic": topic, "offline": "true"}
	checkResponseCode(t, "clone", w.call(t, 314, clone, nil), 0)
	committed("cloned", other, 2)

	reset := func(fields ...string) frame {
		f := map[string]string{"topic": topic, "group": group, "isForce": "true", "timestamp": "-1"}
		for i := 0; i < len(fields); i += 2 {
			f[fields[i]] = fields[i+1]
		}
		return w.call(t, 222, f, nil)
	}
	past := strconv.FormatInt(time.Now().Add(-time.Hour).UnixMilli(), 10)
	if got := parseQueueTable[int64](t, reset("timestamp", past), topic); !maps.Equal(got, map[int]int64{0: 0, 1: 0}) {
		t.Errorf("unexpected offsets after a reset to an hour ago: %v", got)
	}
	committed("offset after a reset to an hour ago", group, 0)
	commit("2") // sent by a member that does not know of the reset yet
	committed("offset after a commit that arrives after the reset", group, 0)
	a := w.call(t, 11, pullFields(topic, group, 3, flagSubscription), nil)
	checkResponseCode(t, "first pull after the offset reset", a, 21)
	checkNumberField(t, "first pull after the offset reset", frame{Fields: a.Fields}, "nextBeginOffset", 0)
	commit("2")
	committed("offset after the first pull and a new commit", group, 2)

	if got := parseQueueTable[int64](t, reset(), topic); got[0] != 3 {
		t.Errorf("unexpected offsets after a reset to the end of the queue: %v", got)
	}
	if got := parseQueueTable[int64](t, reset("queueId", "0", "offset", "1"), topic); !maps.Equal(got, map[int]int64{0: 1}) {
		t.Errorf("unexpected offsets after a reset to offset 1: %v", got)
	}
	checkResponseCode(t, "offset reset beyond the end of the queue", reset("queueId", "0", "offset", "9"), 1)
	checkResponseCode(t, "offset reset for a topic that does not exist", reset("topic", s.uniqueName("nowhere")), 17)
}

// testDelayOffsets tests the number of delivered messages for each delay level.
func (s *suite) testDelayOffsets(t *testing.T) {
	topic := s.createTopic(t, "levels", 1)
	w := dial(t, s.Broker)
	at := func(level string) int64 {
		var got struct {
			Offsets map[string]int64 `json:"offsetTable"`
		}
		decodeBody(t, w.call(t, 45, nil, nil), &got)
		return got.Offsets[level]
	}
	before := at("2")
	send(t, s.startProducer(t, "levels"), newMessages(topic, "later")[0].WithDelayTimeLevel(2))
	eventually.True(t, "the delayed message is delivered, and the offset of its delay level advances", func() bool {
		return at("2") > before && w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 1
	})
}

// testQueryByKey finds messages by the keys and IDs that producers set.
func (s *suite) testQueryByKey(t *testing.T) {
	topic := s.createTopic(t, "keys", 1)
	w := dial(t, s.Broker)
	one, two := newMessages(topic, "one")[0], newMessages(topic, "two")[0]
	one.WithKeys([]string{"k1", "both"})
	two.WithKeys([]string{"both"})
	sent := send(t, s.startProducer(t, "keys"), one, two)
	find := func(key string, more ...string) []string {
		now := time.Now()
		fields := map[string]string{
			"topic": topic, "key": key, "maxNum": "10", "beginTimestamp": strconv.FormatInt(now.Add(-time.Hour).UnixMilli(), 10),
			"endTimestamp": strconv.FormatInt(now.Add(time.Hour).UnixMilli(), 10),
		}
		for i := 0; i < len(more); i += 2 {
			fields[more[i]] = more[i+1]
		}
		a := w.call(t, 12, fields, nil)
		if a.Code != 0 {
			return []string{strconv.Itoa(a.Code)}
		}
		return messageBodies(a)
	}
	eventually.True(t, "both messages are indexed", func() bool { return len(find("both")) == 2 })
	tests := []struct {
		name string
		got  []string
		want []string
	}{
		{"query by a key that both messages have", find("both"), []string{"one", "two"}},
		{"query by a key that one message has", find("k1"), []string{"one"}},
		{"query by the client's message ID", find(sent[1].MsgID, "_UNIQUE_KEY_QUERY", "true"), []string{"two"}},
		{"query with a limit of one message", find("both", "maxNum", "1"), []string{"two"}},
		{"query for a time range before the messages were sent", find("both", "endTimestamp", "1"), []string{"22"}},
		{"query by a key that no message has", find("k2"), []string{"22"}},
	}
	for _, tt := range tests {
		if !slices.Equal(tt.got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, tt.got, tt.want)
		}
	}
	id, err := primitive.UnmarshalMsgID([]byte(sent[0].OffsetMsgID))
	if err != nil {
		t.Fatal(err)
	}
	if got := messageBodies(w.call(t, 33, map[string]string{"offset": strconv.FormatInt(id.Offset, 10)}, nil)); !slices.Equal(got, []string{"one"}) {
		t.Errorf("query by the broker's message ID returned unexpected messages: %q", got)
	}
}
