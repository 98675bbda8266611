package tally

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestVerdictReportsMessageFailures(t *testing.T) {
	c := NewCollector(Channels{"stock": "shop"}, 1)
	c.SetSubscribers("stock", "mail")
	start := time.Now()
	at := func(key, group string, after time.Duration) []Delivery {
		return []Delivery{{Key: key, Group: group, HandledAt: start.Add(after)}}
	}
	c.RecordHandledMessages("stock", sdk.Blue, at("a", "stock__blue", 0)) // before RecordSentMessages
	c.RecordSentMessages([]string{"a", "b"}, false)
	c.RecordSentMessages([]string{"c"}, true)
	c.RecordHandledMessages("mail", sdk.Neutral, at("a", "mail", 0))
	c.RecordHandledMessages("mail", sdk.Neutral, at("b", "mail", 0))
	c.RecordHandledMessages("mail", sdk.Neutral, at("c", "mail", 0))
	c.RecordHandledMessages("stock", sdk.Green, at("b", "stock__green", 0))
	if c.AreAllMessagesHandled() {
		t.Error("delivered although stock has not got c")
	}
	c.RecordCertificate("shop", sdk.Blue, start.Add(time.Second))
	c.RecordHandledMessages("stock", sdk.Blue, at("b", "stock__green", 2*time.Second)) // again, and by a drained process
	c.RecordHandledMessages("stock", sdk.Green, at("a", "stock", 2*time.Second))       // by another group
	c.RecordHandledMessages("stock", sdk.Green, at("a", "stock", 2*time.Second))       // again
	want := MessageResults{Sent: 3, SentWithoutSDK: 1, Handled: 5, Lost: 1, HandledByTwoGroups: 1, HandledOnDrainedColor: 1, Redelivered: 2}
	if got := c.messages.result(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	v := c.Verdict(Expectation{}, nil, 0, nil)
	for _, text := range []string{"1 messages were not handled", "1 messages were handled by two groups", "1 messages were handled by a drained process"} {
		if !slices.ContainsFunc(v.Failures, func(f string) bool { return strings.HasPrefix(f, text) }) {
			t.Errorf("failures %q lack %q", v.Failures, text)
		}
	}
	c.RecordHandledMessages("stock", sdk.Green, at("c", "stock", 3*time.Second))
	if !c.AreAllMessagesHandled() {
		t.Error("not delivered")
	}
}
