package rmq5_test

import (
	"context"
	"strings"
	"testing"

	golang "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// fakeProducer is a producer that records the messages.
type fakeProducer struct {
	golang.Producer
	sent []map[string]string
}

func (f *fakeProducer) record(msg *golang.Message) ([]*golang.SendReceipt, error) {
	f.sent = append(f.sent, msg.GetProperties())
	return nil, nil
}

func (f *fakeProducer) Send(_ context.Context, msg *golang.Message) ([]*golang.SendReceipt, error) {
	return f.record(msg)
}

func (f *fakeProducer) SendAsync(_ context.Context, msg *golang.Message, _ func(context.Context, []*golang.SendReceipt, error)) {
	_, _ = f.record(msg)
}

func (f *fakeProducer) SendWithTransaction(_ context.Context, msg *golang.Message, _ golang.Transaction) ([]*golang.SendReceipt, error) {
	return f.record(msg)
}

func message() *golang.Message {
	msg := &golang.Message{Topic: "orders", Body: []byte("1")}
	msg.AddProperty("order", "4711")
	return msg
}

// Every form of sending begins a request in the colour of the process and stamps the message.
func TestEverySendFormStampsTheMessage(t *testing.T) {
	start, err := mq.ParseHistory("")
	must(t, err)
	history, err := start.Open("aaaaaaaa", mq.Entry{Service: "stock", Group: "stock", Topic: "orders", Channel: "a"})
	must(t, err)
	messages, f := newMessages(t, rmq5.WithHistory(func() *mq.History { return history })), &fakeProducer{}
	p := messages.Producer(f)
	_, err = p.Send(t.Context(), message())
	must(t, err)
	_, err = p.SendWithTransaction(t.Context(), message(), nil)
	must(t, err)
	p.SendAsync(t.Context(), message(), nil)
	for i, got := range f.sent {
		if !strings.HasSuffix(got[tracing.Key], "~a:b:17") || got[mq.KeyEpoch] != "1.aaaaaaaa" || got["order"] != "4711" {
			t.Errorf("form %d sends %v", i, got)
		}
	}
	if got := messages.Stats(); len(f.sent) != 3 || got != (rmq5.Stats{Roots: 3}) {
		t.Errorf("%d sent, stats %+v", len(f.sent), got)
	}
}

// Properties that a proxy would refuse are omitted.
func TestOversizedPropertiesAreOmitted(t *testing.T) {
	messages := newMessages(t)
	msg := message()
	msg.AddProperty("own", strings.Repeat("x", 16<<10-20))
	messages.Stamp(t.Context(), msg)
	if got := msg.GetProperties(); len(got) != 2 || messages.Stats().Unstamped != 1 {
		t.Errorf("%d properties, stats %+v", len(got), messages.Stats())
	}
	messages.Stamp(t.Context(), nil) // passed on, so that the client refuses it
}
