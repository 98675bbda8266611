package benchmarks

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	brokers "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// These tests measure the cost of a message in its subscriber. They compare a plain consumer of one
// group with a process that runs all three groups of a subscription, as a process does while the
// other colour is drained. Both handle every message of the same topic at the same time, in
// separate processes. The result is the CPU time of each process.

const (
	envConsumerSpec      = "BLUEGREEN_MESSAGE_CONSUMER" // makes this binary run as a consumer; its value is a consumerSpec
	benchmarkTopic       = "orders-placed"
	sdkConsumerGroup     = "stock"
	plainConsumerGroup   = "plain"
	fullRunMessageCount  = 30000
	shortRunMessageCount = 1500
	consumeTimeout       = 3 * time.Minute
)

// consumerSpec is the configuration of a consumer process.
type consumerSpec struct {
	Plain      bool
	NameServer string
	Messages   int64
	History    string // the document
}

// consumerStatus is a message of a consumer process: first that it is ready, and then its CPU time.
type consumerStatus struct {
	Ready bool
	CPU   time.Duration
	Err   string
}

// consumerMain runs a consumer and exits if this process was started as one.
func consumerMain() {
	text := os.Getenv(envConsumerSpec)
	if text == "" {
		return
	}
	var spec consumerSpec
	out := json.NewEncoder(os.Stdout)
	err := json.Unmarshal([]byte(text), &spec)
	if err == nil {
		err = runConsumer(spec, out)
	}
	if err != nil {
		_ = out.Encode(consumerStatus{Err: err.Error()})
		os.Exit(1)
	}
	os.Exit(0)
}

func runConsumer(spec consumerSpec, out *json.Encoder) error {
	rlog.SetLogLevel("fatal")
	var n atomic.Int64
	done := make(chan struct{})
	handle := func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		if n.Add(1) == spec.Messages {
			close(done)
		}
		return consumer.ConsumeSuccess, nil
	}
	run := startSDKConsumer
	if spec.Plain {
		run = startPlainConsumer
	}
	if err := run(spec, handle); err != nil {
		return err
	}
	before := processCPU()
	if err := out.Encode(consumerStatus{Ready: true}); err != nil {
		return err
	}
	select {
	case <-done:
		return out.Encode(consumerStatus{CPU: processCPU() - before})
	case <-time.After(consumeTimeout):
		return fmt.Errorf("%d of %d messages handled within %v", n.Load(), spec.Messages, consumeTimeout)
	}
}

func startPlainConsumer(spec consumerSpec, handle rmq.Handler) error {
	c, err := rocketmq.NewPushConsumer(consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{spec.NameServer})),
		consumer.WithGroupName(plainConsumerGroup), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return err
	}
	if err := c.Subscribe(benchmarkTopic, consumer.MessageSelector{}, handle); err != nil {
		return err
	}
	return c.Start()
}

// startSDKConsumer runs the groups of a green process while blue is drained.
func startSDKConsumer(spec consumerSpec, handle rmq.Handler) error {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "a", Revision: 1, State: sdk.Active, Services: []string{sdkConsumerGroup},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		return err
	}
	source.Put(catalog.Migrations, spec.History)
	client, err := sdk.NewClient(sdk.Identity{Service: sdkConsumerGroup, Color: sdk.Green}, source, sdk.WithLastGoodFile(""))
	if err != nil {
		return err
	}
	history := mq.Follow(client)
	d, err := rmq.New(tracing.New(client), rmq.WithHistory(history.History)).Driver(rmq.Config{
		Group: sdkConsumerGroup, NameServers: []string{spec.NameServer},
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		return err
	}
	if err := d.Subscribe(benchmarkTopic, consumer.MessageSelector{}, handle); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	runner, err := d.Run(history)
	if err != nil {
		return err
	}
	return runner.Ready(ctx)
}

func processCPU() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// startConsumerProcess starts a consumer and waits until it is ready. wait returns its CPU time.
func startConsumerProcess(t *testing.T, spec consumerSpec) (wait func() time.Duration) {
	t.Helper()
	text, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), envConsumerSpec+"="+string(text))
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(stdout)
	next := func() (c consumerStatus) {
		for lines.Scan() {
			if json.Unmarshal(lines.Bytes(), &c) == nil {
				break
			}
		}
		if c.Err != "" || !c.Ready && c.CPU == 0 {
			t.Fatalf("consumer (plain %t): %+v, %v", spec.Plain, c, lines.Err())
		}
		return c
	}
	next()
	return func() time.Duration {
		took := next().CPU
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
		return took
	}
}

// createTopicAndGroups creates the groups. It returns the document of the history, and the epoch for
// messages.
func createTopicAndGroups(t *testing.T, nameServer string) (doc, epoch string) {
	t.Helper()
	admin, err := rmq.NewAdmin([]string{nameServer}, primitive.Credentials{})
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	sub := mq.Subscription{Group: sdkConsumerGroup, Topic: benchmarkTopic}
	start, err := mq.ParseHistory("")
	if err != nil {
		t.Fatal(err)
	}
	h, err := start.Open(mq.NewMark(), mq.Entry{Service: sdkConsumerGroup, Subscription: sub, Channel: "a"})
	if err == nil {
		err = errors.Join(admin.EnsureTopic(t.Context(), benchmarkTopic, 8), admin.EnsureGroup(t.Context(), sdkConsumerGroup), admin.EnsureGroup(t.Context(), plainConsumerGroup))
	}
	if err == nil {
		err = admin.Prepare(t.Context(), sub)
	}
	if err == nil {
		doc, err = h.Document()
	}
	if err != nil {
		t.Fatal(err)
	}
	return doc, h.Stamp("").Property()
}

// sendMessages sends messages of all three owners in turn, at a rate that both consumers can handle.
func sendMessages(t *testing.T, nameServer, epoch string, n int) {
	t.Helper()
	p, err := rocketmq.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{nameServer})), producer.WithGroupName("senders"))
	if err == nil {
		err = p.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Shutdown() }()
	body := make([]byte, 100)
	for i := range n {
		msg := primitive.NewMessage(benchmarkTopic, body)
		if text := []string{"", "a:b:1", "a:g:1"}[i%3]; text != "" {
			msg.WithProperty(tracing.Key, text)
			msg.WithProperty(mq.KeyEpoch, epoch)
		}
		if _, err := p.SendSync(t.Context(), msg); err != nil {
			t.Fatal(err)
		}
	}
}

// TestMessageCost compares the two consumers. Without BLUEGREEN_BENCH it only checks that both
// receive all messages.
func TestMessageCost(t *testing.T) {
	rlog.SetLogLevel("fatal")
	n, rounds := shortRunMessageCount, 1
	if InFull() {
		n, rounds = fullRunMessageCount, 5
	}
	var ratios []float64
	for range rounds {
		s := brokers.RunT(t)
		doc, epoch := createTopicAndGroups(t, s.NameServerAddr())
		spec := consumerSpec{NameServer: s.NameServerAddr(), Messages: int64(n), History: doc}
		byColor := startConsumerProcess(t, spec)
		spec.Plain = true
		plain := startConsumerProcess(t, spec)
		sendMessages(t, s.NameServerAddr(), epoch, n)
		base, three := plain(), byColor()
		per := func(d time.Duration) time.Duration { return (d / time.Duration(n)).Round(100 * time.Nanosecond) }
		ratios = append(ratios, float64(three)/float64(base))
		t.Logf("%d messages: one plain group %v CPU a message, three groups %v: %.2f times", n, per(base), per(three), ratios[len(ratios)-1])
	}
	slices.Sort(ratios)
	t.Logf("median of %d: %.2f times", rounds, ratios[rounds/2])
}
