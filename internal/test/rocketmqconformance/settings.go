package rocketmqconformance

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testGroupAttributes tests that the attributes of a new group need a plus sign. RocketMQ 5.3.3 knows
// no attribute, so it refuses the name after it has accepted the sign.
func (s *suite) testGroupAttributes(t *testing.T) {
	for key, valid := range map[string]bool{"priority.factor": false, "-priority.factor": false, "+priority.factor": true} {
		body := fmt.Appendf(nil, `{"groupName":%q,"attributes":{%q:"1"}}`, s.uniqueName(fmt.Sprint("g-attributes-", valid)), key)
		a := dial(t, s.Broker).call(t, 200, nil, body)
		accepted := a.Code == 0 || strings.Contains(a.Remark, "unsupported key: priority.factor")
		if accepted != valid || !valid && !strings.Contains(a.Remark, "only add attribute") {
			t.Errorf("attribute %s: got response code %d (%s); want its prefix to be accepted: %t", key, a.Code, a.Remark, valid)
		}
	}
}

// testHighDelayLevel tests a delay level above 18. Clients cannot pull its queue, but they can read its
// messages through the index.
func (s *suite) testHighDelayLevel(t *testing.T) {
	const level, schedule = 19, "SCHEDULE_TOPIC_XXXX"
	w := dial(t, s.Broker)
	if levels := regexp.MustCompile(`messageDelayLevel=.*`).Find(w.call(t, 26, nil, nil).body); len(strings.Fields(string(levels))) < level {
		t.Skipf("the test needs %d delay levels, the broker has %s", level, levels)
	}
	topic := s.createTopic(t, "high", 1)
	next := w.call(t, 30, queueFields(schedule, level-1), nil).intField("offset")
	send(t, s.startProducer(t, "high"), newMessages(topic, "late")[0].WithDelayTimeLevel(level))
	eventually.True(t, "the delayed message is stored", func() bool { return w.call(t, 30, queueFields(schedule, level-1), nil).intField("offset") > next })
	checkResponseCode(t, "pull", w.call(t, 11, pullFields(schedule, "TOOLS_CONSUMER", next, flagSubscription, "queueId", strconv.Itoa(level-1)), nil), 29)
	var index struct {
		Entries []struct {
			Offset int64 `json:"physicOffset"`
		} `json:"queueData"`
	}
	decodeBody(t, w.call(t, 321, queueFields(schedule, level-1, "index", strconv.FormatInt(next, 10), "count", "1"), nil), &index)
	if len(index.Entries) != 1 {
		t.Fatalf("got queue index entries %v, want one entry", index.Entries)
	}
	got := primitive.DecodeMessage(w.call(t, 33, queueFields(schedule, level-1, "offset", strconv.FormatInt(index.Entries[0].Offset, 10)), nil).body)
	if len(got) != 1 || got[0].GetProperty(primitive.PropertyRealTopic) != topic {
		t.Errorf("got messages %v, want one message for topic %s", got, topic)
	}
}
