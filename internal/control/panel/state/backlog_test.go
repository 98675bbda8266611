package state

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// newSubscription returns a subscription with messages that wait for each colour.
func newSubscription(service string, state SubscriptionState, blue, green int64) Subscription {
	return Subscription{Service: service, State: state, Blue: ConsumerGroup{Backlog: blue}, Green: ConsumerGroup{Backlog: green}}
}

// The last known backlogs stay while the brokers do not respond.
func TestBacklogsSurviveBrokerFailure(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	var b Backlogs
	for _, step := range []struct {
		name string
		fact Result[[]Subscription]
		want string // waiting messages of order, stock and both, with the time
	}{
		{"not asked yet", Result[[]Subscription]{IsConnected: true}, "{NaN NaN} {NaN NaN} {NaN NaN}"},
		{"all", Result[[]Subscription]{IsConnected: true, HasData: true, ReadAt: at(10), Value: []Subscription{
			newSubscription("order", SubscriptionColoured, 1, 2), newSubscription("order", SubscriptionClosing, 10, 20), newSubscription("stock", SubscriptionColoured, 100, 0), newSubscription("ledger", SubscriptionSingle, 0, 0),
		}}, "{11 22} at 10 {100 0} at 10 {111 22} at 10"},
		{"stock alone", Result[[]Subscription]{IsConnected: true, HasData: true, ReadAt: at(20), Problem: errors.New("no broker"), Value: []Subscription{newSubscription("stock", SubscriptionColoured, 5, 5)}}, "{11 22} at 10 {5 5} at 20 {16 27} at 10"},
		{"no page", Result[[]Subscription]{IsConnected: true}, "{11 22} at 10 {5 5} at 20 {16 27} at 10"},
		{"no longer coloured", Result[[]Subscription]{IsConnected: true, HasData: true, ReadAt: at(30)}, "{NaN NaN} {NaN NaN} {NaN NaN}"},
	} {
		b = b.withBrokerResult(step.fact)
		var got []string
		for _, services := range [][]string{{"order"}, {"stock"}, {"ledger", "stock", "order"}} {
			sum := b.Sum(services...)
			text := fmt.Sprint(sum.Messages)
			if !sum.MeasuredAt.IsZero() {
				text += fmt.Sprint(" at ", sum.MeasuredAt.Unix())
			}
			got = append(got, text)
		}
		if text := strings.Join(got, " "); text != step.want {
			t.Errorf("%s: %s, want %s", step.name, text, step.want)
		}
	}
	if b = b.withBrokerResult(Result[[]Subscription]{}); b != nil {
		t.Errorf("without a source: %v", b)
	}
}
