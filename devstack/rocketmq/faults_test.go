package rocketmq_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	devstack "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

const waitLimit = eventually.Limit

func newProducer(t *testing.T, srv *devstack.Server, timeout time.Duration) rocketmq.Producer {
	t.Helper()
	p, err := rocketmq.NewProducer(
		producer.WithNsResolver(primitive.NewPassthroughResolver([]string{srv.NameServerAddr()})),
		producer.WithGroupName("p"), producer.WithInstanceName(t.Name()+"-p"), producer.WithRetry(2), producer.WithSendMsgTimeout(timeout),
	)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	return p
}

// messageCounter counts the messages that a consumer has handled, by body.
type messageCounter struct {
	mu           sync.Mutex
	countsByBody map[string]int
}

func (h *messageCounter) countFor(body string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.countsByBody[body]
}

// countDistinct returns the number of different bodies.
func (h *messageCounter) countDistinct() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.countsByBody)
}

func startConsumer(t *testing.T, srv *devstack.Server, group string) (*messageCounter, rocketmq.PushConsumer) {
	t.Helper()
	c, err := rocketmq.NewPushConsumer(
		consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{srv.NameServerAddr()})),
		consumer.WithGroupName(group), consumer.WithInstance(strings.ReplaceAll(t.Name(), "/", "-")+"-c"),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithConsumeTimeout(time.Minute),
	)
	if err != nil {
		t.Fatal(err)
	}
	h := &messageCounter{countsByBody: map[string]int{}}
	err = c.Subscribe("orders", consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, m := range all {
			h.countsByBody[string(m.Body)]++
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Shutdown() })
	return h, c
}

// shutDownAfterCommit shuts a consumer of group g down when it has committed the whole queue. The
// client notes an offset only after its handler has returned, and Shutdown does not wait for that.
func shutDownAfterCommit(t *testing.T, srv *devstack.Server, c rocketmq.PushConsumer, q devstack.Queue) {
	t.Helper()
	eventually.True(t, "the offset is committed", func() bool {
		_ = c.(interface{ PersistConsumerOffset() error }).PersistConsumerOffset() // otherwise the first commit is after 10 s
		return srv.Offsets("g")[q] == srv.MaxOffsets("orders")[q]
	})
	if err := c.Shutdown(); err != nil {
		t.Fatal(err)
	}
}

func send(ctx context.Context, p rocketmq.Producer, body string) error {
	r, err := p.SendSync(ctx, primitive.NewMessage("orders", []byte(body)))
	if err == nil && r.Status != primitive.SendOK {
		err = errors.New(r.String())
	}
	return err
}

func TestServerReportsMessagesAndOffsets(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 2), devstack.WithGroup("idle"))
	h, c := startConsumer(t, srv, "g")
	if err := send(t.Context(), newProducer(t, srv, waitLimit), "a"); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "handled", func() bool { return h.countFor("a") == 1 })
	all := srv.Messages("orders")
	if len(all) != 1 || string(all[0].Body) != "a" || all[0].Properties["UNIQ_KEY"] == "" {
		t.Fatalf("stored: %+v", all)
	}
	if members := srv.Members("g"); len(members) != 1 || !strings.Contains(members[0].ClientID, t.Name()) {
		t.Errorf("members: %+v", members)
	}
	if got := srv.Groups(); len(got) != 2 || got[0] != "g" || got[1] != "idle" {
		t.Errorf("groups: %q", got)
	}
	shutDownAfterCommit(t, srv, c, all[0].Queue)
	eventually.True(t, "the closed member has left, and its offsets are there", func() bool {
		return len(srv.Members("g")) == 0 && srv.Offsets("g")[all[0].Queue] == srv.MaxOffsets("orders")[all[0].Queue]
	})
}

// sendWithoutResponse sends a message that is stored, but whose producer gets no answer. It repeats the
// attempt if the producer was too slow to connect.
func sendWithoutResponse(t *testing.T, srv *devstack.Server, p rocketmq.Producer, body string) {
	t.Helper()
	eventually.True(t, "it is stored", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		if err := send(ctx, p, body); err == nil {
			t.Fatal("a send without an answer has succeeded")
		}
		return len(srv.Messages("orders")) > 0
	})
}

func TestLostResponseStillStoresMessage(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, 300*time.Millisecond)
	srv.LoseAnswers(devstack.Send, -1) // the client makes up to three attempts
	sendWithoutResponse(t, srv, p, "a")
	srv.LoseAnswers(devstack.Send, 0)
	sendWithRetries(t, p, "a")
	if n := len(srv.Messages("orders")); n < 2 {
		t.Errorf("%d messages are stored, want at least 2: the first was applied", n)
	}
}

func TestConnectionClosesInsteadOfResponse(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, 300*time.Millisecond)
	srv.CutOnAnswer(devstack.Send, 1)
	sendWithoutResponse(t, srv, p, "a")
	eventually.True(t, "the client comes back", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return send(ctx, p, "b") == nil
	})
	if all := srv.Messages("orders"); string(all[0].Body) != "a" {
		t.Errorf("stored first: %q, want the message that was not answered", all[0].Body)
	}
}

func TestRefusedRequests(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, waitLimit)
	srv.RefuseRequests(devstack.Send, -1, devstack.NoPermission)
	if err := send(t.Context(), p, "a"); err == nil || !strings.Contains(err.Error(), "CODE: 16") {
		t.Errorf("got %v, want the refusal", err)
	}
	srv.RefuseRequests(devstack.Send, 0, devstack.NoPermission)
	if err := send(t.Context(), p, "b"); err != nil {
		t.Error(err)
	}
	if n := len(srv.Messages("orders")); n != 1 {
		t.Errorf("%d messages are stored, want the second only", n)
	}
}

func TestStalledResponse(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, waitLimit)
	srv.Stall(devstack.Send, time.Hour)
	done := make(chan error, 1)
	go func() { done <- send(t.Context(), p, "a") }()
	eventually.True(t, "the message is stored", func() bool { return len(srv.Messages("orders")) == 1 })
	select {
	case err := <-done:
		t.Errorf("answered while stalled: %v", err)
	default:
	}
	srv.Stall(devstack.Send, 0)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestControlInterceptsRequests(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, waitLimit)
	srv.Control(devstack.Send, func(r devstack.Request) devstack.Verdict {
		return devstack.Verdict{Refuse: string(r.Body) == "bad", Code: devstack.SystemError, Remark: "no " + r.Code.String()}
	})
	if err := send(t.Context(), p, "bad"); err == nil || !strings.Contains(err.Error(), "no SEND_MESSAGE") {
		t.Errorf("got %v, want the verdict's remark", err)
	}
	if err := send(t.Context(), p, "good"); err != nil {
		t.Error(err)
	}
	srv.Control(devstack.Send, nil)
	if err := send(t.Context(), p, "bad"); err != nil {
		t.Error(err)
	}
}

func TestHiddenGroupGetsNoMessages(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	srv.HideGroup("g", true)
	var beats sync.WaitGroup
	beats.Add(1)
	var once sync.Once
	srv.Control(devstack.MemberList, func(devstack.Request) devstack.Verdict {
		once.Do(beats.Done)
		return devstack.Verdict{}
	})
	h, _ := startConsumer(t, srv, "g") // starts without an error
	if err := send(t.Context(), newProducer(t, srv, waitLimit), "a"); err != nil {
		t.Fatal(err)
	}
	beats.Wait() // the client has asked for the members and received none
	if len(srv.Members("g")) != 0 || h.countFor("a") != 0 {
		t.Errorf("members %v, handled %d; want none", srv.Members("g"), h.countFor("a"))
	}
	srv.HideGroup("g", false)
	eventually.True(t, "with the next heartbeat it works", func() bool { return h.countFor("a") == 1 })
}

func TestRestartKeepsMessages(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 2))
	h, _ := startConsumer(t, srv, "g")
	p := newProducer(t, srv, waitLimit)
	if err := send(t.Context(), p, "before"); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "handled", func() bool { return h.countFor("before") == 1 })
	addr := srv.BrokerAddr()
	if err := srv.Restart(50 * time.Millisecond); err != nil {
		t.Fatal(err)
	}
	if srv.BrokerAddr() != addr || len(srv.Messages("orders")) != 1 {
		t.Errorf("now at %s with %d messages", srv.BrokerAddr(), len(srv.Messages("orders")))
	}
	eventually.True(t, "the producer is back", func() bool { return send(t.Context(), p, "after") == nil })
	if !soak.On() {
		return // the next heartbeat can be 30 s away
	}
	eventually.True(t, "the consumer is back", func() bool { return h.countFor("after") >= 1 && len(srv.Members("g")) == 1 })
}

func TestDisconnectRemovesMember(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	startConsumer(t, srv, "g")
	eventually.True(t, "the member is there", func() bool { return len(srv.Members("g")) == 1 })
	old := srv.Members("g")[0].Addr
	n := srv.Cut(func(c devstack.Conn) bool { return len(c.Groups) == 1 && c.Groups[0] == "g" && c.ClientID != "" })
	if n != 1 {
		t.Errorf("%d connections were cut, want 1", n)
	}
	for _, m := range srv.Members("g") {
		if m.Addr == old {
			t.Error("the member of the cut connection is still there")
		}
	}
}

func TestClosedServerCannotRestart(t *testing.T) {
	t.Parallel()
	srv, err := devstack.Start()
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := srv.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := srv.Restart(0); !errors.Is(err, devstack.ErrClosed) {
		t.Errorf("restart after close: %v, want %v", err, devstack.ErrClosed)
	}
}

func TestLoopbackOnly(t *testing.T) {
	t.Parallel()
	for _, addr := range []string{"0.0.0.0:0", "8.8.8.8:1", "localhost:0", "x", "[::1]:0"} {
		if srv, err := devstack.Start(devstack.WithAddrs(addr, "")); err == nil {
			t.Errorf("%s is served", addr)
			_ = srv.Close()
		}
	}
}
