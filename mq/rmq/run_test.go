package rmq_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var stockOrders = mq.Subscription{Group: "stock", Topic: "orders"}

func newAdmin(t *testing.T, s *rocketmq.Server) *rmq.Admin {
	t.Helper()
	a, err := rmq.NewAdmin([]string{s.NameServerAddr()}, primitive.Credentials{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

// Coloured groups begin at the end of each queue. A second call of Prepare does not move them.
func TestPrepare(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t)
	a := newAdmin(t, s)
	for range 2 {
		if err := a.EnsureTopic(t.Context(), "orders", 4); err != nil {
			t.Fatal(err)
		}
		if err := a.EnsureGroup(t.Context(), "stock"); err != nil {
			t.Fatal(err)
		}
	}
	p := newSender(t, s)
	p.send(t, "", numberedBodies("before", 10)...)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	p.send(t, "", numberedBodies("after", 5)...)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	for _, group := range []string{"stock__blue", "stock__green"} {
		if got := sumOffsets(s.Offsets(group), "orders"); got != 10 {
			t.Errorf("%s begins after %d messages, want 10", group, got)
		}
		if retries := "%RETRY%" + group; !slices.Contains(s.Topics(), retries) {
			t.Errorf("there is no topic %s: members will find it late", retries)
		}
	}
	if err := a.Prepare(t.Context(), mq.Subscription{Group: "stock", Topic: "nothing"}); err == nil || !strings.Contains(err.Error(), "stock@nothing") {
		t.Errorf("got %v, want an error that names the subscription", err)
	}
}

// The coloured groups may own the messages of a queue that was added later. A second call of
// Prepare skips none of them.
func TestPrepareAfterMoreQueues(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	a := newAdmin(t, s)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	s.CreateTopic("orders", 3)
	newSender(t, s).send(t, "a:b:17", numberedBodies("after", 12)...)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	if got := sumOffsets(s.Offsets("stock__blue"), "orders"); got != 0 {
		t.Errorf("stock__blue has left out %d messages", got)
	}
}

// handlerIdentity contains the process and the group that handled a message.
type handlerIdentity struct {
	process sdk.Color
	group   string
}

// handlerLog records which processes handled each message.
type handlerLog struct {
	mu             sync.Mutex
	handlersByBody map[string][]handlerIdentity
	callColors     map[string]sdk.Color // colour that the handler's own calls would use
}

// process is one consumer of the topic orders.
type process struct {
	client *sdk.Client
	runner *mq.Runner
}

func (j *handlerLog) start(t *testing.T, k memberKind, s *rocketmq.Server, source sdk.Source, color sdk.Color) process {
	t.Helper()
	return startProcess(t, k, s, source, color, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		c, _ := primitive.GetConsumerCtx(ctx)
		j.mu.Lock()
		defer j.mu.Unlock()
		for _, m := range msgs {
			j.handlersByBody[string(m.Body)] = append(j.handlersByBody[string(m.Body)], handlerIdentity{color, c.ConsumerGroup})
			for _, d := range tracing.FromContext(ctx).Decisions() {
				j.callColors[string(m.Body)] = d.Color
			}
		}
		return consumer.ConsumeSuccess, nil
	})
}

func startProcess(t *testing.T, k memberKind, s *rocketmq.Server, source sdk.Source, color sdk.Color, handle rmq.Handler) process {
	t.Helper()
	return startProcessWithIdentity(t, k, s, source, sdk.Identity{Service: "stock", Color: color}, handle)
}

func startProcessWithIdentity(t *testing.T, k memberKind, s *rocketmq.Server, source sdk.Source, id sdk.Identity, handle rmq.Handler, opts ...mq.RunnerOption) process {
	t.Helper()
	client := sdktest.NewClient(t, id, source)
	history := mq.Follow(client)
	messages := rmq.New(tracing.New(client), rmq.WithHistory(history.History))
	d, err := messages.Driver(rmq.Config{
		Group: "stock", NameServers: []string{s.NameServerAddr()}, QueueLock: k.usesQueueLock,
		// The base group is new too.
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		t.Fatal(err)
	}
	rmq.ShortenRetryDelay(d)
	if err := d.Subscribe("orders", consumer.MessageSelector{}, handle); err != nil {
		t.Fatal(err)
	}
	runner, err := d.Run(history, opts...)
	if err != nil {
		t.Fatal(err)
	}
	p := process{client, runner}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := client.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
	return p
}

func (j *handlerLog) count() (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.handlersByBody)
}

// Blue is drained while messages arrive. Each message is handled by the group of its colour, and
// the drained processes handle none.
func TestBlueIsDrainedWhileMessagesArrive(t *testing.T) {
	forEachMemberKind(t, testBlueIsDrainedWhileMessagesArrive)
}

func testBlueIsDrainedWhileMessagesArrive(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	source, history := newMigratedSource(t, channel("a", 50, "stock"))
	j := &handlerLog{handlersByBody: map[string][]handlerIdentity{}, callColors: map[string]sdk.Color{}}
	blue, green := j.start(t, k, s, source, sdk.Blue), j.start(t, k, s, source, sdk.Green)
	awaitReady(t, 17, blue, green)

	p := newSender(t, s)
	sent := 0
	send := func(n int) {
		t.Helper()
		for range n {
			for color, text := range map[sdk.Color]string{sdk.Blue: "a:b:17", sdk.Green: "a:g:17", sdk.Neutral: ""} {
				msg := primitive.NewMessage("orders", fmt.Appendf(nil, "%v %d", color, sent))
				if text != "" {
					msg.WithProperty(tracing.Key, text)
					msg.WithProperty(mq.KeyEpoch, history.Stamp("").Property())
				}
				if _, err := p.SendSync(t.Context(), msg); err != nil {
					t.Error(err)
				}
				sent++
			}
		}
	}
	send(40)
	eventually.True(t, "the first are handled", func() bool { return j.count() == sent })
	drained := channel("a", 0, "stock")
	drained.Revision = 18
	putDocument(t, source, sdk.ChannelDataID("a"), drained)
	send(40) // while green takes over the groups
	awaitReady(t, 18, blue, green)
	began := sent
	send(40)
	eventually.True(t, "all are handled", func() bool { return j.count() == sent })
	j.mu.Lock()
	defer j.mu.Unlock()
	for body, by := range j.handlersByBody {
		var color string
		var n int
		if _, err := fmt.Sscan(body, &color, &n); err != nil {
			t.Fatal(err)
		}
		want := "stock"
		if color != "neutral" {
			want += "__" + color
		}
		for _, h := range by {
			if h.group != want {
				t.Errorf("%s was handled by %s, want %s", body, h.group, want)
			}
			if n >= began && h.process == sdk.Blue {
				t.Errorf("%s was handled by blue, which is drained", body)
			}
		}
		if n >= began && color != "neutral" && j.callColors[body] != sdk.Green {
			t.Errorf("calls of the handler of %s go to %v, want green", body, j.callColors[body])
		}
	}
}

func putDocument(t *testing.T, source *sdk.MemorySource, dataID string, d interface{ Document() (string, error) }) {
	t.Helper()
	doc, err := d.Document()
	if err != nil {
		t.Fatal(err)
	}
	source.Put(dataID, doc)
}

// awaitReady waits until the processes know the channel's revision and are members of the groups that it
// requires.
func awaitReady(t *testing.T, revision int64, all ...process) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	for _, p := range all {
		if !p.client.WaitFor(ctx, "a", revision) {
			t.Fatalf("revision %d is not known", revision)
		}
		if err := p.runner.Ready(ctx); err != nil {
			t.Fatal(err)
		}
	}
}
