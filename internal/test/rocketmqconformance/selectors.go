package rocketmqconformance

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92/sql92test"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testSQLSelectors compares the results of SQL92 expressions with those in sql92test.
func (s *suite) testSQLSelectors(t *testing.T) {
	topic, group := s.createTopic(t, "selectors", 1), s.createGroup(t, "selectors")
	w := dial(t, s.Broker)
	var properties strings.Builder
	for name, value := range sql92test.MessageProperties {
		properties.WriteString(name + "\x01" + value + "\x02")
	}
	eventually.True(t, "the broker accepts the request", func() bool {
		a := w.call(t, 310, map[string]string{
			"a": s.uniqueName("p-raw"), "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "0",
			"g": strconv.FormatInt(time.Now().UnixMilli(), 10), "h": "0", "i": properties.String(), "j": "0", "k": "false", "m": "false",
		}, []byte("body"))
		return a.Code == 0
	})
	eventually.True(t, "the maximum offset of the queue is 1", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 1 })
	for _, c := range sql92test.Cases {
		for _, expression := range c.Expressions {
			body, err := json.Marshal(map[string]any{"clientId": "x", "group": group, "subscriptionData": map[string]any{
				"topic": topic, "subString": expression, "expressionType": "SQL92",
			}})
			if err != nil {
				t.Fatal(err)
			}
			checked := w.call(t, 46, nil, body)
			pulled := w.call(t, 11, pullFields(topic, group, 0, flagSubscription, "subscription", expression, "expressionType", "SQL92"), nil)
			check, pull := 0, 0
			switch {
			case expression == "":
				check, pull = 23, 23
			case c.Want == sql92test.Invalid:
				check = 23 // a pull ignores an invalid expression
			case c.Want == sql92test.False:
				pull = 20
			}
			checkResponseCode(t, "check of "+expression, checked, check)
			checkResponseCode(t, "pull by "+expression, pulled, pull)
		}
	}
}
