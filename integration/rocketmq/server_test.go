package rocketmq_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
)

func TestMain(m *testing.M) {
	rocketmqconformance.SilenceClients()
	os.Exit(loopback.Shared(m, rocketmq.Prepare))
}

func TestMessagesSurviveCrashAndStopDeletesData(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.Options{
		NoAutoTopics: true, NoAutoGroups: true,
		Properties: map[string]string{"flushConsumerOffsetInterval": "500"},
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*eventually.Limit)
	defer cancel()
	mustSucceed(t, s.CreateTopic(ctx, "kept", 1))
	mustSucceed(t, s.CreateGroup(ctx, "readers"))
	p := startProducer(t, s, "before")
	sendMessages(t, p, "kept", "a", "b", "c")
	first := startConsumer(t, s, "kept", "first")
	eventually.True(t, "the first consumer has them", func() bool { return slices.Equal(first.copyHandledBodies(), []string{"a", "b", "c"}) })
	cluster := remoting.NewCluster([]string{s.NameServer().Addr()}, remoting.Options{})
	defer cluster.Close()
	first.stop()
	// The client's last commit may be lost or miss a handler that has just returned.
	commit := func() error {
		return cluster.CommitOffset(ctx, "readers", remoting.Queue{Topic: "kept", Broker: rocketmq.BrokerName}, 3)
	}
	sendMessages(t, p, "kept", "d", "e")
	offsets := filepath.Join(s.Home(), "broker", "store", "config", "consumerOffset.json")
	eventually.True(t, "the offset is on the disk", func() bool {
		text, err := os.ReadFile(offsets)
		return commit() == nil && err == nil && strings.Contains(strings.Join(strings.Fields(string(text)), ""), `"kept@readers":{0:3}`)
	})

	addr, pid := s.Broker().Addr(), s.Broker().PID()
	if !isProcessAlive(pid) || !acceptsConnections(addr) {
		t.Errorf("process %d at %s is not there", pid, addr)
	}
	s.Broker().Kill()
	if acceptsConnections(addr) || isProcessAlive(pid) {
		t.Fatal("the broker is there after Kill")
	}
	mustSucceed(t, s.Broker().Start(ctx))
	if got := s.Broker().Addr(); got != addr {
		t.Errorf("address after Start %s, want %s", got, addr)
	}
	second := startConsumer(t, s, "kept", "second")
	eventually.True(t, "the second consumer has the rest", func() bool { return len(second.copyHandledBodies()) >= 2 })
	if got, want := second.copyHandledBodies(), []string{"d", "e"}; !slices.Equal(got, want) {
		t.Errorf("after the crash came %q, want %q", got, want)
	}

	s.NameServer().Kill()
	sendMessages(t, p, "kept", "f") // the producer already knows the route
	eventually.True(t, "it came", func() bool { return slices.Contains(second.copyHandledBodies(), "f") })
	mustSucceed(t, s.NameServer().Start(ctx))
	sendMessages(t, startProducer(t, s, "after"), "kept", "g") // uses the new name server
	eventually.True(t, "it came", func() bool { return slices.Contains(second.copyHandledBodies(), "g") })

	if _, err := p.SendSync(ctx, primitive.NewMessage("nobody-made-this", []byte("x"))); err == nil {
		t.Error("a topic was created by a message, want it refused")
	}
	mustSucceed(t, s.NameServer().Restart(ctx)) // restart while it is running
	testStopLeavesNoProcessOrFiles(t, s)
}

// testStopLeavesNoProcessOrFiles checks that a stopped server leaves no processes or files behind.
func testStopLeavesNoProcessOrFiles(t *testing.T, s *rocketmq.Server) {
	t.Helper()
	parts := []*rocketmq.Part{s.NameServer(), s.Broker()}
	s.Stop()
	s.Stop()
	for _, p := range parts {
		if isProcessAlive(p.PID()) || acceptsConnections(p.Addr()) || p.Running() {
			t.Errorf("process %d at %s is there after Stop", p.PID(), p.Addr())
		}
		if err := p.Start(t.Context()); err == nil {
			t.Error("Start after the server's Stop = nil, want an error")
		}
	}
	if _, err := os.Stat(s.Home()); !os.IsNotExist(err) {
		t.Errorf("the data after Stop: %v, want them removed", err)
	}
}

func TestStartRejectsBusyPortsAndInvalidOptions(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	mustSucceed(t, err)
	defer l.Close()
	taken := l.Addr().(*net.TCPAddr).Port
	for name, opts := range map[string]rocketmq.Options{
		"name server":           {NamePort: taken},
		"broker":                {BrokerPort: taken},
		"broker's clients":      {BrokerPort: taken + 2},
		"broker's replicas":     {BrokerPort: taken - 1},
		"level of half seconds": {DelayLevels: []time.Duration{1500 * time.Millisecond}},
	} {
		if s, err := rocketmq.Start(t.Context(), opts); err == nil {
			s.Stop()
			t.Errorf("%s: Start = nil error, want one", name)
		}
	}
}

func startProducer(t *testing.T, s *rocketmq.Server, name string) client.Producer {
	t.Helper()
	p, err := client.NewProducer(producer.WithNsResolver(newNameServerResolver(s)), producer.WithGroupName("p-"+name),
		producer.WithInstanceName("p-"+name), producer.WithRetry(5))
	mustSucceed(t, err)
	mustSucceed(t, p.Start())
	t.Cleanup(func() { _ = p.Shutdown() })
	return p
}

func newNameServerResolver(s *rocketmq.Server) primitive.NsResolver {
	return primitive.NewPassthroughResolver([]string{s.NameServer().Addr()})
}

func sendMessages(t *testing.T, p client.Producer, topic string, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		eventually.True(t, "the broker takes "+body, func() bool {
			_, err := p.SendSync(t.Context(), primitive.NewMessage(topic, []byte(body)))
			return err == nil
		})
	}
}

// recordingConsumer is a consumer that stores the messages that it has handled.
type recordingConsumer struct {
	mu            sync.Mutex
	handledBodies []string
	stop          func()
}

func (r *recordingConsumer) copyHandledBodies() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.handledBodies)
}

// startConsumer starts a consumer in the group readers. It handles one message at a time.
func startConsumer(t *testing.T, s *rocketmq.Server, topic, name string) *recordingConsumer {
	t.Helper()
	c, err := client.NewPushConsumer(consumer.WithNsResolver(newNameServerResolver(s)), consumer.WithGroupName("readers"),
		consumer.WithInstance(fmt.Sprintf("c-%s-%s", topic, name)), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
		consumer.WithConsumeGoroutineNums(1), consumer.WithConsumeTimeout(time.Minute))
	mustSucceed(t, err)
	r := &recordingConsumer{}
	mustSucceed(t, c.Subscribe(topic, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, m := range all {
			r.handledBodies = append(r.handledBodies, string(m.Body))
		}
		return consumer.ConsumeSuccess, nil
	}))
	mustSucceed(t, c.Start())
	var once sync.Once
	r.stop = func() { once.Do(func() { _ = c.Shutdown() }) }
	t.Cleanup(r.stop)
	return r
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func isProcessAlive(pid int) bool { return syscall.Kill(pid, 0) == nil }

func acceptsConnections(addr string) bool {
	c, err := net.DialTimeout("tcp", addr, time.Second)
	if err != nil {
		return false
	}
	_ = c.Close()
	return true
}
