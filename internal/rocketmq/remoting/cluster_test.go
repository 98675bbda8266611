package remoting_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

func newCluster(t *testing.T, names ...string) *remoting.Cluster {
	t.Helper()
	c := remoting.NewCluster(names, remoting.Options{Timeout: 10 * time.Second})
	t.Cleanup(c.Close)
	return c
}

func TestRoute(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2))
	c := newCluster(t, s.NameServerAddr())
	route, err := c.Route(t.Context(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	queues := []remoting.Queue{{Topic: "orders", Broker: rocketmq.BrokerName, ID: 0}, {Topic: "orders", Broker: rocketmq.BrokerName, ID: 1}}
	brokers := []remoting.Broker{{Cluster: rocketmq.ClusterName, Name: rocketmq.BrokerName, Addr: s.BrokerAddr()}}
	if !slices.Equal(route.Queues, queues) || !slices.Equal(route.Brokers, brokers) {
		t.Errorf("got %+v, want queues %v at %v", route, queues, brokers)
	}
	for _, cluster := range []string{"", rocketmq.ClusterName} {
		if got, err := c.Brokers(t.Context(), cluster); err != nil || !slices.Equal(got, brokers) {
			t.Errorf("brokers of %q: %v, %v", cluster, got, err)
		}
	}
	if got, err := c.Brokers(t.Context(), "elsewhere"); err != nil || len(got) != 0 {
		t.Errorf("brokers of another cluster: %v, %v", got, err)
	}
	proxied := remoting.NewProxiedCluster([]string{s.NameServerAddr()}, remoting.Options{})
	defer proxied.Close()
	if got, err := proxied.Route(t.Context(), "orders"); err != nil || got.Brokers[0].Addr != s.NameServerAddr() {
		t.Errorf("through a proxy: %+v, %v; want it to answer for the broker", got, err)
	}
	if _, err := c.Route(t.Context(), "nothing"); !errors.Is(err, remoting.ErrNoTopic) || !strings.Contains(err.Error(), "nothing") {
		t.Errorf("got %v, want %v by name", err, remoting.ErrNoTopic)
	}
}

func TestOffsets(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"), rocketmq.WithoutAutoGroups())
	c := newCluster(t, s.NameServerAddr())
	q := remoting.Queue{Topic: "orders", Broker: rocketmq.BrokerName}
	if _, ok, err := c.QueryOffset(t.Context(), "stock", q); ok || err != nil {
		t.Errorf("before the first commit: %t, %v", ok, err)
	}
	if err := c.CommitOffset(t.Context(), "stock", q, 41); err != nil {
		t.Fatal(err)
	}
	if got, ok, err := c.QueryOffset(t.Context(), "stock", q); got != 41 || !ok || err != nil {
		t.Errorf("got %d, %t, %v; want 41", got, ok, err)
	}
	err := c.CommitOffset(t.Context(), "nobody", q, 1)
	if !errors.Is(err, remoting.ErrNoGroup) {
		t.Errorf("got %v, want %v", err, remoting.ErrNoGroup)
	}
	for _, want := range []string{"nobody", "queue 0 of topic orders on broker " + rocketmq.BrokerName, s.BrokerAddr()} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not name %q", err, want)
		}
	}
	for name, ask := range map[string]func(context.Context, remoting.Queue) (int64, error){"min": c.MinOffset, "max": c.MaxOffset} {
		for _, q := range []remoting.Queue{q, {Topic: "nothing", Broker: rocketmq.BrokerName}} {
			if got, err := ask(t.Context(), q); got != 0 || err != nil {
				t.Errorf("%s of %v: %d, %v; want 0", name, q, got, err)
			}
		}
	}
}

func TestGroupsAndTopics(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithoutAutoGroups())
	c := newCluster(t, s.NameServerAddr())
	brokers, err := c.Brokers(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	if missing, err := c.BrokersWithoutGroup(t.Context(), brokers, "stock"); err != nil || !slices.Equal(missing, brokers) {
		t.Errorf("missing at %v, %v; want %v", missing, err, brokers)
	}
	for range 2 {
		if err := c.EnsureGroup(t.Context(), brokers, "stock", "none"); err != nil {
			t.Fatal(err)
		}
		if err := c.EnsureGroup(t.Context(), brokers, "stock__blue", "stock"); err != nil {
			t.Fatal(err)
		}
		if err := c.EnsureTopic(t.Context(), brokers, "%RETRY%stock", 1); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := s.Groups(), []string{"stock", "stock__blue"}; !slices.Equal(got, want) {
		t.Errorf("groups %q, want %q", got, want)
	}
	if got, want := s.Topics(), "%RETRY%stock"; !slices.Contains(got, want) {
		t.Errorf("topics %q, want %q among them", got, want)
	}
	if missing, err := c.BrokersWithoutGroup(t.Context(), brokers, "stock__blue"); err != nil || len(missing) != 0 {
		t.Errorf("missing at %v, %v", missing, err)
	}
	if ids, err := c.Members(t.Context(), brokers, "stock"); err != nil || len(ids) != 0 {
		t.Errorf("members %q, %v; want none", ids, err)
	}
	for name, want := range map[string]string{"autoCreateSubscriptionGroup": "false", "brokerName": rocketmq.BrokerName, "noSuch": ""} {
		if got, err := c.BrokerSetting(t.Context(), brokers[0], name); got != want || err != nil {
			t.Errorf("%s is %q, %v; want %q", name, got, err, want)
		}
	}
	for range 2 {
		if err := errors.Join(c.DeleteTopic(t.Context(), brokers, "%RETRY%stock"), c.DeleteGroup(t.Context(), brokers, "stock__blue")); err != nil {
			t.Fatal(err)
		}
	}
	if slices.Contains(s.Topics(), "%RETRY%stock") || !slices.Equal(s.Groups(), []string{"stock"}) {
		t.Errorf("topics %q and groups %q are left", s.Topics(), s.Groups())
	}
}

// If a name server is unreachable, the next one is asked. If there is no other one, the error names
// it.
func TestUnreachableNameServerIsSkipped(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	gone := freeport.Addr(t)
	c := newCluster(t, gone, s.NameServerAddr())
	if _, err := c.Route(t.Context(), "orders"); err != nil {
		t.Error(err)
	}
	alone := newCluster(t, gone)
	if _, err := alone.Route(t.Context(), "orders"); err == nil || !strings.Contains(err.Error(), gone) {
		t.Errorf("got %v, want an error that names %s", err, gone)
	}
}

func TestReconnect(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	c := newCluster(t, s.NameServerAddr())
	q := remoting.Queue{Topic: "orders", Broker: rocketmq.BrokerName}
	for range 3 {
		if _, err := c.MaxOffset(t.Context(), q); err != nil {
			t.Fatal(err)
		}
		s.Cut(func(rocketmq.Conn) bool { return true })
	}
	if _, err := c.MaxOffset(t.Context(), q); err != nil { // on a connection that works again
		t.Fatal(err)
	}
	s.CutOnAnswer(rocketmq.MaxOffset, 1)
	if _, err := c.MaxOffset(t.Context(), q); err != nil {
		t.Errorf("after a connection that broke while it was waited for: %v", err)
	}
	s.Refuse(true)
	if _, err := c.MaxOffset(t.Context(), q); err == nil {
		t.Error("the broker is away, and answers")
	}
	s.Refuse(false)
	if _, err := c.MaxOffset(t.Context(), q); err != nil {
		t.Error(err)
	}
}

// Answers are assigned to their requests in any order of arrival. A cancelled request
// does not block other requests.
func TestConcurrentRequests(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 8), rocketmq.WithGroup("stock"))
	c := newCluster(t, s.NameServerAddr())
	ctx, cancel := context.WithCancel(t.Context())
	s.LoseAnswers(rocketmq.MaxOffset, -1)
	var lost sync.WaitGroup
	lost.Go(func() {
		if _, err := c.MaxOffset(ctx, remoting.Queue{Topic: "orders", Broker: rocketmq.BrokerName}); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want %v", err, context.Canceled)
		}
	})
	var all sync.WaitGroup
	for id := range 8 {
		all.Go(func() {
			q := remoting.Queue{Topic: "orders", Broker: rocketmq.BrokerName, ID: id}
			for n := range int64(20) {
				if err := c.CommitOffset(t.Context(), "stock", q, n*100+int64(id)); err != nil {
					t.Error(err)
				}
				if got, _, err := c.QueryOffset(t.Context(), "stock", q); got != n*100+int64(id) || err != nil {
					t.Errorf("queue %d: got %d, %v; want %d", id, got, err, n*100+int64(id))
				}
			}
		})
	}
	all.Wait()
	cancel()
	lost.Wait()
}

func TestClientClosed(t *testing.T) {
	s := rocketmq.RunT(t)
	client := remoting.NewClient(remoting.Options{Timeout: time.Minute})
	if _, err := client.Call(t.Context(), s.BrokerAddr(), remoting.ReqGetBrokerConfig, nil, nil); err != nil {
		t.Fatal(err)
	}
	if got := client.Addrs(); !slices.Equal(got, []string{s.BrokerAddr()}) {
		t.Errorf("connected to %q", got)
	}
	s.LoseAnswers(rocketmq.AnyRequest, -1)
	asked := make(chan struct{})
	s.Control(rocketmq.Route, func(rocketmq.Request) rocketmq.Verdict {
		close(asked)
		return rocketmq.Verdict{}
	})
	result := make(chan error)
	go func() {
		_, err := client.Call(t.Context(), s.NameServerAddr(), remoting.ReqGetRoute, nil, nil)
		result <- err
	}()
	<-asked
	client.Close()
	if err := <-result; !errors.Is(err, remoting.ErrClosed) {
		t.Errorf("a request under way: %v, want %v", err, remoting.ErrClosed)
	}
	if _, err := client.Call(t.Context(), s.BrokerAddr(), remoting.ReqGetRoute, nil, nil); !errors.Is(err, remoting.ErrClosed) {
		t.Errorf("a later request: %v, want %v", err, remoting.ErrClosed)
	}
}

func TestAnswerError(t *testing.T) {
	s := rocketmq.RunT(t)
	client := remoting.NewClient(remoting.Options{})
	defer client.Close()
	s.RefuseRequests(rocketmq.Heartbeat, 1, rocketmq.SystemBusy)
	_, err := client.Call(t.Context(), s.BrokerAddr(), remoting.ReqHeartbeat, nil, nil)
	if !remoting.HasCode(err, rocketmq.SystemBusy) || remoting.HasCode(err, rocketmq.SystemError) {
		t.Errorf("got %v", err)
	}
	if want := fmt.Sprintf("request HEART_BEAT to %s failed with code 2", s.BrokerAddr()); !strings.Contains(err.Error(), want) {
		t.Errorf("got %q, want %q in it", err, want)
	}
}

// Brokers that require TLS close a plain connection without an answer.
func TestErrorHintsAtTLS(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer func() { _ = l.Close() }()
	serving.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_ = c.Close()
		}
	})
	c := remoting.NewClient(remoting.Options{})
	defer c.Close()
	if _, err := c.Call(t.Context(), l.Addr().String(), remoting.ReqGetBrokerConfig, nil, nil); err == nil || !strings.Contains(err.Error(), "may require TLS") {
		t.Errorf("got %v, want a word about TLS", err)
	}
}
