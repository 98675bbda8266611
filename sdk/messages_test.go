package sdk

import (
	"reflect"
	"testing"
	"testing/synctest"
	"time"
)

// fakeMessagePart is a part that returns the messages set by the test.
type fakeMessagePart struct {
	scheduler

	messages Messages
}

func (m *fakeMessagePart) Section() any {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.messages
}

func (m *fakeMessagePart) setMessages(c *Client, found Messages) {
	m.mu.Lock()
	m.messages = found
	m.mu.Unlock()
	c.Recheck()
	synctest.Wait()
}

// The client merges the messages of several parts. Each change causes one report, with or without
// a release.
func TestMessagesAreReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		history, consumer := &fakeMessagePart{}, &fakeMessagePart{}
		w.client.AddPart("history", history)
		w.client.AddPart(KindMQ, consumer)
		time.Sleep(time.Second)
		before := r.reportCount()
		consumer.setMessages(w.client, Messages{Consumers: []Consumer{{Group: "stock", Topics: []string{"orders"}}, {Group: "audit", Topics: []string{"orders", "payments"}}}})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 1)
		history.setMessages(w.client, Messages{Epoch: 1, Revision: 3})
		history.setMessages(w.client, Messages{Epoch: 1, Revision: 3})
		time.Sleep(time.Second)
		w.wantReportCount(r, before, 2)
		want := Messages{Epoch: 1, Revision: 3, Consumers: []Consumer{
			{Group: "audit", Topics: []string{"orders", "payments"}}, {Group: "stock", Topics: []string{"orders"}},
		}}
		if got, _ := r.last(t); !reflect.DeepEqual(got.Messages, want) {
			t.Errorf("got  %+v\nwant %+v", got.Messages, want)
		}
	})
}
