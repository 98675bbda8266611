package sources

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSubscriptionIsConvertedForThePanel(t *testing.T) {
	got := viewOfSubscription(&handover.Status{
		Service: "stock", Group: "stock", Topic: "orders", Channel: "checkout", State: handover.Returning,
		Groups: []handover.Group{
			{Name: "stock", Members: []handover.Member{{Color: sdk.Blue}, {Color: sdk.Blue}, {}, {Stranger: true}}, Queues: []handover.Queue{{Next: 3, End: 5}}},
			{Name: "stock__blue", Color: sdk.Blue, Missing: []string{"broker-a"}, Queues: []handover.Queue{{End: 5, Unread: true}}},
			{Name: "stock__green", Color: sdk.Green, Members: []handover.Member{{Color: sdk.Green}}},
		},
		Holds: []handover.Hold{{Service: "stock", Detail: message.Text("a")}, {Service: "stock", Group: "stock__blue", Detail: message.Text("b")}},
	})
	want := state.Subscription{
		Service: "stock", Group: "stock", Topic: "orders", Channel: "checkout", State: state.SubscriptionClosing,
		Base:    state.ConsumerGroup{Members: sdk.PerColor[int]{Blue: 2}, Neutral: 1, Strangers: 1, Backlog: 2},
		Green:   state.ConsumerGroup{Members: sdk.PerColor[int]{Green: 1}},
		Problem: got.Problem,
	}
	if want := "stock: a; stock, group stock__blue: b"; got.Problem.String() != want {
		t.Errorf("got the problem %q, want %q", got.Problem, want)
	}
	messagetest.WantChinese(t, got.Problem, "stock：a；stock，消费组 stock__blue：b")
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	for _, s := range []handover.State{handover.Single, handover.Prepared, handover.Colored, handover.Returning} {
		if subscriptionStates[s] == "" {
			t.Errorf("the panel has no word for %s", s)
		}
	}
}

// readCountingStore counts how often a store is read.
type readCountingStore struct {
	*store.Store

	reads int
}

func (c *readCountingStore) Agents(ctx context.Context) ([]sdk.Report, error) {
	c.reads++
	return c.Store.Agents(ctx)
}

func (c *readCountingStore) Load(ctx context.Context, dataID string) (string, error) {
	c.reads++
	return c.Store.Load(ctx, dataID)
}

// emptyBroker returns no groups for any subscription.
type emptyBroker struct{ handover.Broker }

func (emptyBroker) Look(context.Context, mq.Subscription) ([]handover.Group, error) { return nil, nil }

// failingBroker returns an error for the subscriptions of one group.
type failingBroker struct {
	emptyBroker

	group string
}

func (f failingBroker) Look(_ context.Context, s mq.Subscription) ([]handover.Group, error) {
	if s.Group == f.group {
		return nil, errors.New("no answer")
	}
	return nil, nil
}

// If the subscriptions of one channel cannot be read, List returns those of the others together with
// an error that names the channel.
func TestSubscriptionsSurviveAnUnreadableChannel(t *testing.T) {
	memory := store.NewMemory()
	e := store.New(memory)
	for channel, service := range map[string]string{"checkout": "stock", "refunds": "payment"} {
		if _, err := e.Create(t.Context(), channel, []string{service}); err != nil {
			t.Fatal(err)
		}
		memory.PutAgent(sdk.Report{
			Identity: sdk.Identity{Service: service, Boot: service},
			Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: service, Topics: []string{"orders"}}}},
		})
	}
	got, err := Subscriptions(e, failingBroker{group: "payment"})(t.Context())
	if len(got) != 1 || got[0].Service != "stock" {
		t.Errorf("got %+v, want the subscription of stock", got)
	}
	if err == nil || !strings.Contains(err.Error(), "channel refunds: ") || strings.Contains(err.Error(), "checkout") {
		t.Errorf("got error %v, want one that names only channel refunds", err)
	}
}

// For all channels together, List reads the reports and the history only once. A service in several
// channels has each of its subscriptions only once in the result.
func TestSubscriptionsReadTheStoreOnce(t *testing.T) {
	memory := store.NewMemory()
	e := &readCountingStore{Store: store.New(memory)}
	for _, channel := range []string{"checkout", "nightly", "refunds"} {
		if _, err := e.Create(t.Context(), channel, []string{"stock"}); err != nil {
			t.Fatal(err)
		}
	}
	memory.PutAgent(sdk.Report{
		Identity: sdk.Identity{Service: "stock", Boot: "b1"},
		Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: "stock", Topics: []string{"orders"}}}},
	})
	got, err := Subscriptions(e, emptyBroker{})(t.Context())
	if err != nil || len(got) != 1 || got[0].Service != "stock" {
		t.Errorf("got %+v, %v; want one subscription", got, err)
	}
	if e.reads != 2 {
		t.Errorf("%d reads, want one of the reports and one of the history", e.reads)
	}
}
