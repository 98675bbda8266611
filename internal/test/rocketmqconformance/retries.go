package rocketmqconformance

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// createGroupWithRetryQueues creates a consumer group with the given number of retry queues. The caller creates its
// retry topic.
func (s *suite) createGroupWithRetryQueues(t testing.TB, what string, retryQueues int) string {
	t.Helper()
	name := s.uniqueName("g-" + what)
	body := fmt.Appendf(nil, `{"groupName":%q,"consumeEnable":true,"consumeFromMinEnable":true,"retryQueueNums":%d,"retryMaxTimes":16}`, name, retryQueues)
	checkResponseCode(t, "create group", dial(t, s.Broker).call(t, 200, nil, body), 0)
	return name
}

// sendBack returns the first message of a topic to the broker several times. It waits until the
// retries are stored, and returns their number by queue.
func (s *suite) sendBack(t testing.TB, w *rawConn, group, topic string, times int) (inQueues map[int]int64) {
	t.Helper()
	var first *primitive.MessageExt
	eventually.True(t, "the message can be pulled", func() bool { // the message is indexed after it is stored
		all := primitive.DecodeMessage(w.call(t, 11, pullFields(topic, group, 0, flagSubscription), nil).body)
		if len(all) > 0 {
			first = all[0]
		}
		return first != nil
	})
	for range times {
		eventually.True(t, "the broker accepts the request", func() bool {
			return w.call(t, 36, map[string]string{
				"group": group, "offset": strconv.FormatInt(first.CommitLogOffset, 10), "delayLevel": "1", "originMsgId": first.MsgId,
				"originTopic": topic, "unitMode": "false", "maxReconsumeTimes": "16",
			}, nil).Code == 0
		})
	}
	eventually.True(t, "all retries are stored in the retry topic", func() bool {
		inQueues = map[int]int64{}
		var sum int64
		for id := range 8 {
			if n := w.call(t, 30, queueFields("%RETRY%"+group, id), nil).intField("offset"); n > 0 {
				inQueues[id] = n
				sum += n
			}
		}
		return sum == int64(times)
	})
	return inQueues
}

// testRetryQueues tests a group whose retry topic has fewer queues than the group's retryQueueNums. The
// broker does not add queues to the topic, and stores retries in queues that clients must not read.
func (s *suite) testRetryQueues(t *testing.T) {
	topic, group := s.createTopic(t, "narrow", 1), s.createGroupWithRetryQueues(t, "narrow", 4)
	retries := "%RETRY%" + group
	s.setQueueCount(t, retries, 1)
	pullOf := func(queue int) map[string]string {
		fields := pullFields(retries, group, 0, flagSubscription)
		fields["queueId"] = strconv.Itoa(queue)
		return fields
	}
	w := dial(t, s.Broker)
	s.sendRaw(t, w, topic, "a")
	in := s.sendBack(t, w, group, topic, 24)
	if len(in) < 2 {
		t.Errorf("the 24 retries are in the queues %v, want at least two queues", in)
	}
	for id := range in {
		a := w.call(t, 11, pullOf(id), nil)
		if refused := a.Code != 0; refused != (id > 0) {
			t.Errorf("pull from queue %d of a topic with one queue: unexpected response code %d (%s)", id, a.Code, a.Remark)
		}
	}
	s.setQueueCount(t, retries, 4)
	for id, n := range in {
		if a := w.call(t, 11, pullOf(id), nil); a.Code != 0 {
			t.Errorf("pull from queue %d (%d messages) of a topic with four queues: unexpected response code %d (%s)", id, n, a.Code, a.Remark)
		}
	}
}

// testLongNames tests the maximum length of a topic's name. It also limits the names of groups, because
// of their retry topics.
func (s *suite) testLongNames(t *testing.T) {
	longest := "%RETRY%" + s.uniqueName("") + strings.Repeat("g", 127)
	for length, code := range map[int]int{127: 0, 128: 29} {
		a := dial(t, s.Broker).call(t, 17, map[string]string{
			"topic": longest[:length], "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6",
			"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
		}, nil)
		checkResponseCode(t, fmt.Sprintf("create a topic whose name has %d characters", length), a, code)
	}
}
