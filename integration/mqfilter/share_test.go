package mqfilter_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// processAndGroup identifies the process and the group that have handled a message.
type processAndGroup struct {
	processColor sdk.Color
	group        string
}

// testSmallShareFetchesFewMessages covers a colour with a share of 1:99 at stage consuming. It must
// handle its share of the messages that start a request and none of the base group, and must not
// fetch others.
func testSmallShareFetchesFewMessages(t *testing.T, s *rocketmq.Server) {
	const coloured, base = 3000, 300
	w := newTestSubscription(t, s, "share")
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 17, State: sdk.Active, Services: []string{"shop"},
		Share: sdk.PerColor[int]{Blue: 1, Green: 99}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	})
	mustSucceed(t, err)
	doc, err := w.newHistory(2).Document()
	mustSucceed(t, err)
	source.Put(catalog.Migrations, doc)

	var mu sync.Mutex
	handled, counts := map[string]processAndGroup{}, map[processAndGroup]int{}
	runners := map[sdk.Color]*mq.Runner{}
	for _, c := range sdk.Colors {
		of := newClient(t, source, sdk.Identity{Service: "shop", Color: c})
		d, err := rmq.New(tracing.New(of)).Driver(rmq.Config{
			Group: w.subscription.Group, NameServers: w.nameServers, BrokerFilter: true,
			Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
		})
		mustSucceed(t, err)
		mustSucceed(t, d.Subscribe(w.subscription.Topic, consumer.MessageSelector{}, func(ctx context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			from, _ := primitive.GetConsumerCtx(ctx)
			mu.Lock()
			defer mu.Unlock()
			for _, m := range all {
				who := processAndGroup{c, from.ConsumerGroup}
				if was, again := handled[string(m.Body)]; !again {
					counts[who]++
				} else if was.group != who.group {
					t.Errorf("%s was handled by %v and by %v", m.Body, was, who)
				}
				handled[string(m.Body)] = who
			}
			return consumer.ConsumeSuccess, nil
		}))
		runners[c], err = d.Run(mq.Follow(of))
		mustSucceed(t, err)
		mustSucceed(t, runners[c].Ready(t.Context()))
	}
	shop := newClient(t, source, sdk.Identity{Service: "web"})
	history := mq.Follow(shop)
	mustSucceed(t, history.Loaded(t.Context()))
	mustSucceed(t, shop.WaitLoaded(t.Context()))
	stamping := rmq.New(tracing.New(shop), rmq.WithHistory(history.History)).Producer(w.producer)
	for i := range coloured / messagesPerRequest {
		var batch []*primitive.Message // each message begins its own request
		for j := range messagesPerRequest {
			batch = append(batch, primitive.NewMessage(w.subscription.Topic, fmt.Appendf(nil, "coloured %d %d", i, j)))
		}
		_, err := stamping.SendSync(t.Context(), batch...)
		mustSucceed(t, err)
	}
	for i := range base {
		w.sendMessages(w.newMessage(fmt.Sprint("base ", i), "", "", ""))
	}
	eventually.True(t, "all are handled", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(handled) == coloured+base
	})
	mu.Lock()
	defer mu.Unlock()
	fetched := map[sdk.Color]int64{}
	for c, r := range runners {
		for _, g := range r.Status().Groups {
			fetched[c] += g.Stats.Owned + g.Stats.Skipped
		}
	}
	t.Logf("%d coloured messages, %d of base: handled %v, fetched %v", coloured, base, counts, fetched)
	if n := counts[processAndGroup{sdk.Blue, w.subscription.Group}]; n > 0 {
		t.Errorf("blue handled %d messages of base", n)
	}
	got := counts[processAndGroup{sdk.Blue, w.subscription.Group + "__blue"}]
	if got < 6 || got > 62 { // binomial with a mean of 30: fails in about one of ten million correct runs
		t.Errorf("blue handled %d of %d, want 6 to 62", got, coloured)
	}
	if n := fetched[sdk.Blue]; n > coloured/10 {
		t.Errorf("blue fetched %d messages, for %v that it handled", n, got)
	}
}

func newClient(t testing.TB, source sdk.Source, id sdk.Identity) *sdk.Client {
	t.Helper()
	c := sdktest.NewClient(t, id, source)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		mustSucceed(t, c.Shutdown(ctx))
	})
	return c
}
