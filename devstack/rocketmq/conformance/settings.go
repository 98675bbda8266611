package conformance

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// groupAttributes tests that the attributes of a new group need a plus sign. RocketMQ 5.3.3 knows
// no attribute, so it refuses the name after it has accepted the sign.
func (s *suite) groupAttributes(t *testing.T) {
	for key, valid := range map[string]bool{"priority.factor": false, "-priority.factor": false, "+priority.factor": true} {
		body := fmt.Appendf(nil, `{"groupName":%q,"attributes":{%q:"1"}}`, s.name(fmt.Sprint("g-attributes-", valid)), key)
		a := dial(t, s.Broker).call(t, 200, nil, body)
		accepted := a.Code == 0 || strings.Contains(a.Remark, "unsupported key: priority.factor")
		if accepted != valid || !valid && !strings.Contains(a.Remark, "only add attribute") {
			t.Errorf("attribute %s: answer %d (%s), want the sign accepted: %t", key, a.Code, a.Remark, valid)
		}
	}
}

// highDelayLevel tests a delay level above 18. Clients cannot pull its queue, but they can read its
// messages through the index.
func (s *suite) highDelayLevel(t *testing.T) {
	const level, schedule = 19, "SCHEDULE_TOPIC_XXXX"
	w := dial(t, s.Broker)
	if levels := regexp.MustCompile(`messageDelayLevel=.*`).Find(w.call(t, 26, nil, nil).body); len(strings.Fields(string(levels))) < level {
		t.Skipf("needs %d delay levels, the broker has %s", level, levels)
	}
	topic := s.topic(t, "high", 1)
	next := w.call(t, 30, of(schedule, level-1), nil).number("offset")
	send(t, s.producer(t, "high"), texts(topic, "late")[0].WithDelayTimeLevel(level))
	eventually.True(t, "it is stored", func() bool { return w.call(t, 30, of(schedule, level-1), nil).number("offset") > next })
	want(t, "pull", w.call(t, 11, pullFields(schedule, "TOOLS_CONSUMER", next, flagSubscription, "queueId", strconv.Itoa(level-1)), nil), 29)
	var index struct {
		Entries []struct {
			Offset int64 `json:"physicOffset"`
		} `json:"queueData"`
	}
	decode(t, w.call(t, 321, of(schedule, level-1, "index", strconv.FormatInt(next, 10), "count", "1"), nil), &index)
	if len(index.Entries) != 1 {
		t.Fatalf("the index has %v, want one entry", index.Entries)
	}
	got := primitive.DecodeMessage(w.call(t, 33, of(schedule, level-1, "offset", strconv.FormatInt(index.Entries[0].Offset, 10)), nil).body)
	if len(got) != 1 || got[0].GetProperty(primitive.PropertyRealTopic) != topic {
		t.Errorf("got %v, want the message for %s", got, topic)
	}
}
