package mqfilter_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"runtime/pprof"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Kinds of subscribers: a plain consumer of one group, and processes of a migrated subscription.
const (
	kindPlain           = "plain"
	kindLocksAndFilter  = "locks, filter" // the default of rmq.NewPushConsumer
	kindFilterOnly      = "no locks, filter"
	kindLocksOnly       = "locks, no filter"
	kindNoLocksNoFilter = "no locks, no filter"

	kindPlainGRPC = "plain, gRPC"
	kindGRPC      = "gRPC" // the default of package rmq5
)

// plainGroupSuffix follows the name of the subscription in the group of a plain consumer.
const plainGroupSuffix = "-plain"

// subscriberConfigEnv makes this binary run as a subscriber. Its value is a subscriberConfig.
const subscriberConfigEnv = "BLUEGREEN_FILTER_SUBSCRIBER"

type subscriberConfig struct {
	Kind       string
	Idle       bool // no release is running
	NameServer string
	Proxy      string
	Sub        mq.Subscription
	History    string // the document
	Profile    string // file for a CPU profile, or "" for none
	Work       int    // amount of work in the handler, see burnCPU
}

// expectedFetchesPerMessage returns how often the subscriber must fetch each message.
func (s subscriberConfig) expectedFetchesPerMessage() int64 {
	switch {
	case s.Kind != kindLocksOnly && s.Kind != kindNoLocksNoFilter:
		return 1
	case s.Idle:
		return 2
	}
	return 3
}

// subscriberCounters contains the counters of a subscriber. It sends them when it is ready, and on
// each request.
type subscriberCounters struct {
	Handled, Fetched int64
	CPU              time.Duration // of the process since its start
	Err              string
}

// subscriberMain runs a subscriber and exits if this process was started as one.
func subscriberMain() {
	text := os.Getenv(subscriberConfigEnv)
	if text == "" {
		return
	}
	var s subscriberConfig
	err := json.Unmarshal([]byte(text), &s)
	if err == nil {
		err = runSubscriber(s)
	}
	if err != nil {
		_ = json.NewEncoder(os.Stdout).Encode(subscriberCounters{Err: err.Error()})
		os.Exit(1)
	}
	os.Exit(0)
}

// runSubscriber runs until standard input is closed. It answers each line from there with the current
// counters.
func runSubscriber(s subscriberConfig) error {
	var handled atomic.Int64
	handle := func(body []byte) {
		burnCPU(s.Work, body)
		handled.Add(1)
	}
	run := startColoredConsumers
	switch s.Kind {
	case kindPlain:
		run = startPlainConsumer
	case kindPlainGRPC:
		run = startPlainGRPCConsumer
	}
	fetched, err := run(s, handle)
	if err != nil {
		return err
	}
	if s.Profile != "" {
		f, err := os.Create(s.Profile)
		if err == nil {
			err = pprof.StartCPUProfile(f)
		}
		if err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	out := json.NewEncoder(os.Stdout)
	for in := bufio.NewScanner(os.Stdin); ; {
		n := subscriberCounters{Handled: handled.Load(), CPU: processCPUTime()}
		if n.Fetched = n.Handled; fetched != nil {
			n.Fetched = fetched()
		}
		if err := out.Encode(n); err != nil {
			return err
		}
		if !in.Scan() {
			return in.Err()
		}
	}
}

// bodyHandler handles the body of a message.
type bodyHandler func(body []byte)

// consume is the handler in the form of rocketmq-client-go.
func (h bodyHandler) consume(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, m := range msgs {
		h(m.Body)
	}
	return consumer.ConsumeSuccess, nil
}

// burnCPU needs about 0.1 µs of CPU time for each of times, with a body of 100 bytes.
func burnCPU(times int, body []byte) {
	h := fnv.New32a()
	for range times {
		_, _ = h.Write(body)
	}
}

func startPlainConsumer(s subscriberConfig, handle bodyHandler) (fetched func() int64, err error) {
	c, err := client.NewPushConsumer(consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{s.NameServer})),
		consumer.WithGroupName(s.Sub.Group+plainGroupSuffix), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err == nil {
		err = c.Subscribe(s.Sub.Topic, consumer.MessageSelector{}, handle.consume)
	}
	if err != nil {
		return nil, err
	}
	return nil, c.Start()
}

// startColoredConsumers runs the groups of a green process: two without a release, and all three during
// a release in which blue is drained.
func startColoredConsumers(s subscriberConfig, handle bodyHandler) (fetched func() int64, err error) {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 1, State: sdk.Active, Services: []string{"shop"},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full}, WhenEmpty: sdk.UseOther,
	}
	if s.Idle {
		ch.State, ch.Share, ch.Stage = sdk.Idle, sdk.Both(1), sdk.Both(sdk.Full)
	}
	source, err := sdk.NewMemorySource(ch)
	if err != nil {
		return nil, err
	}
	source.Put(catalog.Migrations, s.History)
	of, err := sdk.NewClient(sdk.Identity{Service: "shop", Color: sdk.Green}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, err
	}
	history := mq.Follow(of)
	run := startRemotingRunner
	if s.Kind == kindGRPC {
		run = startGRPCRunner
	}
	runner, err := run(s, tracing.New(of), history, handle)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	return func() (n int64) {
		for _, g := range runner.Status().Groups {
			n += g.Stats.Owned + g.Stats.Skipped
		}
		return n
	}, runner.Ready(ctx)
}

func startRemotingRunner(s subscriberConfig, tracer *tracing.Tracer, history *mq.Follower, handle bodyHandler) (*mq.Runner, error) {
	d, err := rmq.New(tracer, rmq.WithHistory(history.History)).Driver(rmq.Config{
		Group: s.Sub.Group, NameServers: []string{s.NameServer}, NoBrokerFilter: s.expectedFetchesPerMessage() > 1,
		QueueLock: s.Kind == kindLocksAndFilter || s.Kind == kindLocksOnly,
		Options:   []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err == nil {
		err = d.Subscribe(s.Sub.Topic, consumer.MessageSelector{}, handle.consume)
	}
	if err != nil {
		return nil, err
	}
	return d.Run(history)
}

func processCPUTime() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// subscriberProcess is a child process.
type subscriberProcess struct {
	t      testing.TB
	config subscriberConfig
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Scanner
}

func startSubscriber(t testing.TB, s subscriberConfig) *subscriberProcess {
	t.Helper()
	text, err := json.Marshal(s)
	mustSucceed(t, err)
	c := &subscriberProcess{t: t, config: s, cmd: exec.CommandContext(t.Context(), os.Args[0])}
	c.cmd.Env = append(os.Environ(), subscriberConfigEnv+"="+string(text))
	c.cmd.Stderr = os.Stderr
	c.stdin, err = c.cmd.StdinPipe()
	mustSucceed(t, err)
	stdout, err := c.cmd.StdoutPipe()
	mustSucceed(t, err)
	c.stdout = bufio.NewScanner(stdout)
	mustSucceed(t, c.cmd.Start())
	c.readCounters()
	return c
}

func (c *subscriberProcess) readCounters() (n subscriberCounters) {
	c.t.Helper()
	for c.stdout.Scan() {
		if json.Unmarshal(c.stdout.Bytes(), &n) == nil {
			break
		}
	}
	if err := errors.Join(c.stdout.Err(), errorFromText(n.Err)); err != nil {
		c.t.Fatalf("%s: %v", c.config.Kind, err)
	}
	return n
}

func errorFromText(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

// queryCounters returns the current counters.
func (c *subscriberProcess) queryCounters() subscriberCounters {
	c.t.Helper()
	_, err := fmt.Fprintln(c.stdin)
	mustSucceed(c.t, err)
	return c.readCounters()
}

// awaitHandledCount waits until the subscriber has handled n messages, and all its groups have
// fetched them if the broker does not filter.
func (c *subscriberProcess) awaitHandledCount(n int64) (at subscriberCounters) {
	c.t.Helper()
	eventually.True(c.t, fmt.Sprintf("%s: %d handled", c.config.Kind, n), func() bool {
		at = c.queryCounters()
		return at.Handled >= n && at.Fetched >= n*c.config.expectedFetchesPerMessage()
	})
	return at
}

func (c *subscriberProcess) stop() {
	c.t.Helper()
	mustSucceed(c.t, c.stdin.Close())
	if err := c.cmd.Wait(); err != nil {
		c.t.Errorf("%s: %v", c.config.Kind, err)
	}
}
