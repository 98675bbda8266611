package rmq_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newMigratedSource returns a source with the channel, and a history in which the subscription is open.
func newMigratedSource(t *testing.T, ch *sdk.Channel) (*sdk.MemorySource, *mq.History) {
	t.Helper()
	source, err := sdk.NewMemorySource(ch)
	if err != nil {
		t.Fatal(err)
	}
	start, err := mq.ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	history, err := start.Open(mq.NewMark(), mq.Entry{Service: "stock", Subscription: stockOrders, Channel: "a"})
	if err != nil {
		t.Fatal(err)
	}
	putDocument(t, source, catalog.Migrations, history)
	return source, history
}

// A colour that is not promoted handles the messages of its share, which begin requests, and no
// messages of the base group.
func TestColourHandlesItsShareOfMessages(t *testing.T) {
	forEachMemberKind(t, testColourHandlesItsShareOfMessages)
}

func testColourHandlesItsShareOfMessages(t *testing.T, k memberKind) {
	const coloured, base, share = 300, 50, 10
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	ch := channel("a", share, "stock")
	ch.Stage = sdk.PerColor[sdk.Stage]{Blue: sdk.Consuming, Green: sdk.Full}
	source, _ := newMigratedSource(t, ch)
	j := &handlerLog{handlersByBody: map[string][]handlerIdentity{}, callColors: map[string]sdk.Color{}}
	blue, green := j.start(t, k, s, source, sdk.Blue), j.start(t, k, s, source, sdk.Green)
	awaitReady(t, 17, blue, green)

	shop := newTracerWithSource(t, sdk.Identity{Service: "shop"}, source)
	plain := newSender(t, s)
	history := mq.Follow(shop.Client())
	if err := history.Loaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	stamping := rmq.New(shop, rmq.WithHistory(history.History)).Producer(plain)
	for i := range coloured {
		if _, err := stamping.SendSync(t.Context(), primitive.NewMessage("orders", fmt.Appendf(nil, "coloured %d", i))); err != nil {
			t.Fatal(err)
		}
	}
	plain.send(t, "", numberedBodies("base", base)...)
	eventually.True(t, "all are handled", func() bool { return j.count() == coloured+base })

	want := map[handlerIdentity]int{}
	for _, m := range s.Messages("orders") {
		switch mq.Decision(m.Properties[tracing.Key], "a") {
		case sdk.Blue:
			want[handlerIdentity{sdk.Blue, "stock__blue"}]++
		case sdk.Green:
			want[handlerIdentity{sdk.Green, "stock__green"}]++
		default:
			want[handlerIdentity{sdk.Green, "stock"}]++
		}
	}
	if n := want[handlerIdentity{sdk.Blue, "stock__blue"}]; n == 0 || n > coloured/2 {
		t.Errorf("%d of %d messages are decided for blue, which has a share of %d%%", n, coloured, share)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	got := map[handlerIdentity]int{}
	for _, all := range j.handlersByBody {
		got[all[0]]++
	}
	if !maps.Equal(got, want) {
		t.Errorf("messages by process and group: got %v, want %v", got, want)
	}
}

// TestGreenTakesGroupOfDrainedBlue measures how long messages of the drained colour wait for a new member of their
// group.
func TestGreenTakesGroupOfDrainedBlue(t *testing.T) {
	forEachMemberKind(t, testGreenTakesGroupOfDrainedBlue)
}

func testGreenTakesGroupOfDrainedBlue(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	source, _ := newMigratedSource(t, channel("a", 50, "stock"))
	j := &handlerLog{handlersByBody: map[string][]handlerIdentity{}, callColors: map[string]sdk.Color{}}
	blue, green := j.start(t, k, s, source, sdk.Blue), j.start(t, k, s, source, sdk.Green)
	awaitReady(t, 17, blue, green)
	drained := channel("a", 0, "stock")
	drained.Revision = 18
	begin := time.Now()
	putDocument(t, source, sdk.ChannelDataID("a"), drained)
	awaitReady(t, 18, blue, green)
	took := time.Since(begin)
	if got := s.Members("stock__blue"); len(got) != 1 || !strings.Contains(got[0].ClientID, "-green-") {
		t.Errorf("members of stock__blue: %v, want green alone", got)
	}
	t.Logf("blue has left and green has joined after %v", took)
}
