package selector

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

var stockOrders = mq.Subscription{Group: "stock", Topic: "orders"}

// drawHistories generates histories in which each one continues the previous one.
func drawHistories(t *rapid.T) []*mq.History {
	h, err := mq.ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	if h, err = h.WithLanes(); err != nil {
		t.Fatal(err)
	}
	all := []*mq.History{h}
	for e := range rapid.IntRange(1, 6).Draw(t, "epochs") {
		mark := fmt.Sprintf("%08x", e*7+rapid.IntRange(0, 6).Draw(t, "mark"))
		entry := mq.Entry{Service: "stock", Subscription: stockOrders, Channel: rapid.SampledFrom([]string{"a", "a.b", "ba", "it's"}).Draw(t, "channel")}
		open := h.IsOpen(stockOrders)
		switch {
		case rapid.Bool().Draw(t, "of another"):
			h, err = h.Open(mark, mq.Entry{Service: fmt.Sprint(e), Group: fmt.Sprint(e), Topic: "orders", Channel: "a"})
		case len(h.Lanes(stockOrders)) == 0 && rapid.Bool().Draw(t, "lanes"):
			h, err = h.SetLanes(mark, historyWithLanes...)
		case open:
			h, err = h.Close(mark, stockOrders)
		default:
			h, err = h.Open(mark, entry)
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, h)
	}
	return all
}

// historyWithLanes assigns the messages of f-1 and f-2 to the group of f-1.
var historyWithLanes = []mq.Entry{
	{Service: "stock", Subscription: stockOrders, Lane: "f-1", By: []string{"f-1"}},
	{Service: "stock", Subscription: stockOrders, Lane: "f-2", By: []string{"f-1"}},
}

// drawEncodedDecisions generates a valid, truncated or forged text.
func drawEncodedDecisions(t *rapid.T) string {
	part := rapid.SampledFrom([]string{"#7", "~", "a", "b", "ba", "a.b", "it's", ":b:", ":g:", ":b", "1", ":", "#", " ", "ü", "\x00", "\xff", "'", ":r:", "a:b:1", "~a:g:17", "@f-1#"})
	text := strings.Join(rapid.SliceOfN(part, 0, 8).Draw(t, "text"), "")
	if n := rapid.IntRange(0, 3).Draw(t, "kind"); n < 2 {
		var ds []sdk.Decision
		for _, ch := range []string{"a", "a.b", "ba"} {
			if rapid.Bool().Draw(t, ch) {
				ds = append(ds, sdk.Decision{Channel: ch, Color: rapid.SampledFrom(sdk.Colors[:]).Draw(t, "colour"), Revision: 17})
			}
		}
		text = string(tracing.Append(nil, rapid.SampledFrom([]string{"", "f-1", "f-2", "f-3"}).Draw(t, "lane"), 4711, ds))
		if n == 1 {
			text += part.Draw(t, "more")
		}
	}
	return text
}

// If a group owns a message, the group's expression matches the message. This holds for every
// message and for every history at the time of the join, and it remains true when the history
// grows.
func TestExpressionMatchesAllOwnedMessages(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		all := drawHistories(t)
		joined := all[rapid.IntRange(0, len(all)-1).Draw(t, "joined")]
		judge := all[rapid.IntRange(0, len(all)-1).Draw(t, "judge")]
		sent := rapid.SampledFrom(all).Draw(t, "sent")
		text, epoch := drawEncodedDecisions(t), sent.Stamp("").Property()
		switch rapid.IntRange(0, 5).Draw(t, "epoch") {
		case 0:
			epoch = rapid.SampledFrom([]string{"", "1", "1.", "1.00000000", "01" + epoch, epoch + "0", "9.aaaaaaaa", "'"}).Draw(t, "forged")
		}
		properties := map[string]string{}
		if text != "" {
			properties[tracing.Key] = text
		}
		if epoch != "" {
			properties[mq.KeyEpoch] = epoch
		}
		stamp, _ := mq.ReadStamp(epoch, text)
		owner := mq.Owner(judge, stockOrders, stamp)
		if owner.Ahead { // the member holds the message until it has the history, or until the epoch proves to be forged
			owner = mq.Owner(all[len(all)-1], stockOrders, stamp)
		}
		for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
			group := mq.GroupOf("stock", c)
			expression := ForOwnedMessages(joined, "stock", group, "orders")
			holds := expression == "" || compile(t, expression).Matches(properties)
			if owner.Lane == "" && owner.Color == c && !holds {
				t.Fatalf("%s owns a message of epoch %q with %q, and does not get it by %s", group, epoch, text, expression)
			}
		}
		expression := ForOwnedMessages(joined, "stock", mq.GroupOfLane("stock", "f-1"), "orders")
		if owner.Lane != "" && !compile(t, expression).Matches(properties) {
			t.Fatalf("lane %s owns a message of epoch %q with %q, and does not get it by %s", owner.Lane, epoch, text, expression)
		}
	})
}

func compile(t interface{ Fatal(...any) }, expression string) *sql92.Expression {
	e, err := sql92.Compile(expression)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// For valid messages of epochs before the join, the expression matches only messages that the group
// owns.
func TestExpressionMatchesOnlyOwnedMessages(t *testing.T) {
	h, err := mq.ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	for e := range 3 {
		service := "stock"
		sub := stockOrders
		if e > 0 {
			service = fmt.Sprint(e)
			sub.Group = service
		}
		if h, err = h.Open(fmt.Sprintf("%08x", e), mq.Entry{Service: service, Subscription: sub, Channel: "a"}); err != nil {
			t.Fatal(err)
		}
	}
	if h, err = h.Close("00000003", stockOrders); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"", "#7", "#7~a:b:1", "a:g:1", "#7~a:g:1", "#7~ba:b:1"} {
		for epoch := range int64(5) {
			stamp := mq.Stamp{Text: text}
			if epoch > 0 {
				stamp.Epoch, stamp.Mark = epoch, h.Marks[epoch-1]
			}
			for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
				properties := map[string]string{}
				if text != "" {
					properties[tracing.Key] = text
				}
				if p := stamp.Property(); p != "" {
					properties[mq.KeyEpoch] = p
				}
				got := compile(t, ForOwnedMessages(h, "stock", mq.GroupOf("stock", c), "orders")).Matches(properties)
				want := mq.Owner(h, stockOrders, stamp).Color == c
				if c != sdk.Neutral { // only the colour counts, in any channel and epoch
					want = strings.Contains(text, ":"+c.String()[:1]+":")
				}
				if got != want {
					t.Errorf("%v fetches a message of epoch %d with %q: %t, want %t", c, epoch, text, got, want)
				}
			}
		}
	}
}

// The length of an expression is limited, regardless of the length of the history.
func TestExpressionIsBounded(t *testing.T) {
	claims := []mq.Claim{{Channel: strings.Repeat("a", 64)}}
	for e := range 10_000 {
		claims[0].Epochs = append(claims[0].Epochs, mq.Stamp{Epoch: int64(e + 1), Mark: fmt.Sprintf("%08x", e)}.Property())
	}
	got := excludeColoredMessages(claims)
	if len(got) > 3000 || !strings.Contains(got, "'10000.") || strings.Contains(got, "'9900.") || !strings.Contains(got, "'9901.") {
		t.Errorf("%d bytes: %.80s …", len(got), got)
	}
	compile(t, got)
}

func TestExpressionCombinesWithUserSelector(t *testing.T) {
	const owned = "x = 'y'"
	for _, tt := range []struct{ user, want string }{
		{"", owned},
		{"*", owned},
		{"a || it's||", "TAGS IN ('a', 'it''s') AND (x = 'y')"},
		{" || ", ""},
	} {
		got := CombineWithTags(tt.user, owned)
		if got != tt.want {
			t.Errorf("%q: got %q, want %q", tt.user, got, tt.want)
		}
		if got != "" {
			compile(t, got)
		}
	}
	compile(t, CombineWithSQL("a = 1 OR b = 2 -- both", owned))
}

// Brokers before 5.1.3 read CONTAINS and STARTSWITH as names. They must refuse the expression: if
// they accept its beginning, they drop every message.
func TestOldBrokersRefuseTheExpression(t *testing.T) {
	h, err := mq.ParseHistory("")
	if err == nil {
		h, err = h.Open(mq.NewMark(), mq.Entry{Service: "stock", Group: "stock", Topic: "orders", Channel: "checkout"})
	}
	if err != nil {
		t.Fatal(err)
	}
	asOldBroker := strings.NewReplacer("CONTAINS", "unknown", "STARTSWITH", "unknown")
	for _, group := range []string{"stock", "stock__blue", "stock__green", mq.GroupOfLane("stock", "f-1")} {
		expression := ForOwnedMessages(h, "stock", group, "orders")
		if _, err := sql92.Compile(expression); err != nil {
			t.Errorf("%s: a new broker refuses %q: %v", group, expression, err)
		}
		if _, err := sql92.Compile(asOldBroker.Replace(expression)); err == nil {
			t.Errorf("%s: an old broker accepts %q", group, expression)
		}
	}
}
