package rmq

import (
	"context"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/mq"
)

// reporting is a client that has messages in memory.
type reporting struct {
	client
	at map[primitive.MessageQueue]progress
}

func (r reporting) progress() map[primitive.MessageQueue]progress { return r.at }

// A member that leaves commits at least the offset that the client has completed, and at most the
// offset up to which all messages are completed.
func TestOffsets(t *testing.T) {
	const first, n = 10, 3 // of the messages that arrived, if any
	for _, tt := range []struct {
		name  string
		came  bool
		begun int // number of begun messages
		in    progress
		want  offset // without started
	}{
		{"all over, the client is behind", true, 3, progress{0, 0, 13}, offset{next: 13}},
		{"all over, the client has forgotten", true, 3, progress{0, 0, -1}, offset{next: 13}},
		{"all over, and more was passed over", true, 3, progress{0, 0, 500}, offset{next: 500}},
		{"one is under way", true, 3, progress{1, 11, 11}, offset{next: 11}},
		{"one is under way, the client is ahead", true, 3, progress{1, 11, 500}, offset{next: 11}},
		{"some are not handed over yet", true, 1, progress{0, 0, 500}, offset{next: 11, coming: true}},
		{"nothing came, and much was passed over", false, 0, progress{0, 0, 500}, offset{next: 500, silent: true}},
		{"nothing came at all", false, 0, progress{0, 0, -1}, offset{}},
	} {
		m := newBareMember(func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
		of := primitive.MessageQueue{Topic: "orders", QueueId: 1}
		m.consumer = reporting{at: map[primitive.MessageQueue]progress{of: tt.in}}
		if tt.came {
			msgs, err := m.filter(&hooks.FilterMessageContext{MQ: &of, Msg: batch(&of, first, n)})
			if err != nil {
				t.Fatal(err)
			}
			for _, msg := range msgs[:tt.begun] {
				m.begin(msg)
			}
		}
		got := m.offsets()[of]
		got.started = 0
		if got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// A member that leaves waits until the client has completed a handled message, also at offset 0.
func TestLeaveAwaitsHandledMessage(t *testing.T) {
	for _, first := range []int64{0, 10} {
		m := newBareMember(func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
		of := primitive.MessageQueue{Topic: "orders"}
		m.consumer = reporting{at: map[primitive.MessageQueue]progress{of: {count: 1, lowest: first, done: -1}}}
		msgs, err := m.filter(&hooks.FilterMessageContext{MQ: &of, Msg: batch(&of, first, 1)})
		if err != nil {
			t.Fatal(err)
		}
		m.begin(msgs[0])
		if open, _ := m.describeUncommitted(false); open == "" {
			t.Errorf("offset %d: got no uncommitted queue, want one", first)
		}
	}
}
