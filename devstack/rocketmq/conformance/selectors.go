package conformance

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92/sql92test"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// selectors compares the results of SQL92 expressions with those in sql92test.
func (s *suite) selectors(t *testing.T) {
	topic, group := s.topic(t, "selectors", 1), s.group(t, "selectors")
	w := dial(t, s.Broker)
	var properties strings.Builder
	for name, value := range sql92test.Message {
		properties.WriteString(name + "\x01" + value + "\x02")
	}
	eventually.True(t, "the broker is not too busy", func() bool {
		a := w.call(t, 310, map[string]string{
			"a": s.name("p-raw"), "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "0",
			"g": strconv.FormatInt(time.Now().UnixMilli(), 10), "h": "0", "i": properties.String(), "j": "0", "k": "false", "m": "false",
		}, []byte("body"))
		return a.Code == 0
	})
	eventually.True(t, "max is 1", func() bool { return w.call(t, 30, of(topic, 0), nil).number("offset") == 1 })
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
			case c.Want == sql92test.Refused:
				check = 23 // a pull ignores an invalid expression
			case c.Want == sql92test.False:
				pull = 20
			}
			want(t, "check of "+expression, checked, check)
			want(t, "pull by "+expression, pulled, pull)
		}
	}
}
