package tally

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMessages(t *testing.T) {
	c := NewCollector(Channels{"stock": "shop"}, 1)
	c.Subscribers("stock", "mail")
	start := time.Now()
	at := func(key, group string, after time.Duration) []Delivery {
		return []Delivery{{Key: key, Group: group, At: start.Add(after)}}
	}
	c.Handled("stock", sdk.Blue, at("a", "stock__blue", 0)) // before Sent
	c.Sent([]string{"a", "b"}, false)
	c.Sent([]string{"c"}, true)
	c.Handled("mail", sdk.Neutral, at("a", "mail", 0))
	c.Handled("mail", sdk.Neutral, at("b", "mail", 0))
	c.Handled("mail", sdk.Neutral, at("c", "mail", 0))
	c.Handled("stock", sdk.Green, at("b", "stock__green", 0))
	if c.Delivered() {
		t.Error("delivered although stock has not got c")
	}
	c.Certified("shop", sdk.Blue, start.Add(time.Second))
	c.Handled("stock", sdk.Blue, at("b", "stock__green", 2*time.Second)) // again, and by a drained process
	c.Handled("stock", sdk.Green, at("a", "stock", 2*time.Second))       // by another group
	c.Handled("stock", sdk.Green, at("a", "stock", 2*time.Second))       // again
	want := Messages{Sent: 3, Plain: 1, Handled: 5, Lost: 1, TwoOwners: 1, OnDrained: 1, Repeated: 2}
	if got := c.messages.result(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	v := c.Verdict(Expect{}, nil, 0, nil)
	for _, text := range []string{"1 messages were not handled", "1 messages were handled by two groups", "1 messages were handled by a drained process"} {
		if !slices.ContainsFunc(v.Failures, func(f string) bool { return strings.HasPrefix(f, text) }) {
			t.Errorf("failures %q lack %q", v.Failures, text)
		}
	}
	c.Handled("stock", sdk.Green, at("c", "stock", 3*time.Second))
	if !c.Delivered() {
		t.Error("not delivered")
	}
}
