package rmq

import (
	"context"
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92"
	"github.com/bluegreen-go/bluegreen/mq"
)

func TestBoth(t *testing.T) {
	const owned = "x = 'y'"
	for _, tt := range []struct {
		user consumer.MessageSelector
		want string
		tags []string
	}{
		{consumer.MessageSelector{}, owned, nil},
		{consumer.MessageSelector{Type: consumer.TAG, Expression: "*"}, owned, nil},
		{consumer.MessageSelector{Expression: "a || it's||"}, "TAGS IN ('a', 'it''s') AND (x = 'y')", []string{"a", "it's"}},
		{consumer.MessageSelector{Type: consumer.TAG, Expression: " || "}, "", nil},
		{consumer.MessageSelector{Type: consumer.SQL92, Expression: "a = 1 OR b = 2"}, "(a = 1 OR b = 2\n) AND (x = 'y')", nil},
		{consumer.MessageSelector{Type: "LUA", Expression: "a"}, "", nil},
	} {
		got, tags, ok := both(tt.user, owned)
		if got != tt.want || !slices.Equal(tags, tt.tags) || ok != (tt.want != "") {
			t.Errorf("%+v: %q, %q, %t; want %q, %q", tt.user, got, tags, ok, tt.want, tt.tags)
		}
		if ok {
			if _, err := sql92.Compile(got); err != nil {
				t.Error(err)
			}
		}
	}
	if _, _, ok := both(consumer.MessageSelector{}, ""); ok {
		t.Error("of a group that owns anything there is an expression")
	}
}

// The member checks tags again: the broker only compares hashes, and the client does not check tags
// of an SQL expression.
func TestTagsAreRechecked(t *testing.T) {
	s := &selectors{tags: map[string][]string{"orders": {"Aa"}}}
	for _, tt := range []struct {
		topic, tag string
		want       bool
	}{{"orders", "Aa", true}, {"orders", "BB", false}, {"orders", "", false}, {"%RETRY%stock", "BB", true}} {
		m := &primitive.MessageExt{}
		m.Topic = tt.topic
		if tt.tag != "" {
			m.WithTag(tt.tag)
		}
		if got := s.passes(m); got != tt.want {
			t.Errorf("%+v: %t", tt, got)
		}
	}
	m := newBareMember(func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
	m.selectors = s
	of := &primitive.MessageQueue{Topic: "orders"}
	msgs := batch(of, 0, 3)
	msgs[0].WithTag("Aa")
	kept, err := m.filter(&hooks.FilterMessageContext{MQ: of, Msg: msgs})
	if err != nil || len(kept) != 2 || m.begin(kept[0]) != handle || m.begin(kept[1]) != confirm {
		t.Errorf("of one message with the tag and two without %d are let in, %v; want the one, and the last to confirm", len(kept), err)
	}
	if !(*selectors)(nil).passes(&primitive.MessageExt{}) {
		t.Error("without a filter a message does not pass")
	}
}
