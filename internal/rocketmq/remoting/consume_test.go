package remoting_test

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// The test covers the requests that a consumer sends to a broker, and those that the broker sends
// to the consumer.
func TestConsumerRequests(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"))
	asked, lost := make(chan int, 10), make(chan string, 10)
	c := remoting.NewCluster([]string{s.NameServerAddr()}, remoting.Options{
		OnServerRequest: func(_ string, r *remoting.Command) { asked <- r.Code }, OnDisconnect: func(addr string) { lost <- addr },
	})
	defer c.Close()
	route, err := c.Route(t.Context(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	b, queues := route.Brokers[0], route.Queues
	all := remoting.Subscription{Topic: "orders", Expression: "*", ExpressionType: "TAG", Version: 1, Tags: []string{}, TagHashes: []int32{}}
	err = c.SendHeartbeat(t.Context(), b, remoting.Heartbeat{ClientID: "me", Group: "stock", Subscriptions: []remoting.Subscription{all}})
	if err != nil {
		t.Fatal(err)
	}
	if got := <-asked; got != remoting.ReqNotifyIDsChanged {
		t.Errorf("asked %d", got)
	}
	for _, who := range []string{"me", "you"} {
		held, err := c.Lock(t.Context(), b, "stock", who, queues[:1])
		if want := who == "me"; err != nil || slices.Contains(held, queues[0]) != want {
			t.Errorf("%s holds %v, %v", who, held, err)
		}
	}
	if err := c.Unlock(t.Context(), b, "stock", "me", queues); err != nil || len(s.Locks("stock")) != 0 {
		t.Errorf("locks %v, %v", s.Locks("stock"), err)
	}
	p, err := c.Pull(t.Context(), remoting.PullRequest{Group: "stock", Queue: queues[0], MaxMessages: 1, Subscription: all, LongPollTimeout: time.Millisecond})
	if err != nil || p.Code != remoting.CodePullNotFound || p.NextOffset != 0 {
		t.Errorf("pulled %+v, %v", p, err)
	}
	p, err = c.Pull(t.Context(), remoting.PullRequest{Group: "stock", Queue: queues[0], Offset: 7, MaxMessages: 1, Subscription: all})
	if err != nil || p.Code != remoting.CodePullOffsetMoved || p.NextOffset != 0 {
		t.Errorf("pulled beyond the end: %+v, %v", p, err)
	}
	s.HideGroup("other", true)
	if _, err = c.Pull(t.Context(), remoting.PullRequest{Group: "other", Queue: queues[0], MaxMessages: 1, Subscription: all}); !remoting.HasCode(err, remoting.CodeGroupMissing) {
		t.Errorf("pulled for a group that is not there: %v", err)
	}
	if err := c.SendBack(t.Context(), remoting.FailedMessage{Group: "stock", Broker: b.Name, Topic: "orders", ID: "x", CommitLogOffset: 9}); !remoting.HasCode(err, remoting.CodeSystemError) {
		t.Errorf("sent back what is not there: %v", err)
	}
	if err := c.Unregister(t.Context(), b, "me", "stock"); err != nil || len(s.Members("stock")) != 0 {
		t.Errorf("members %v, %v", s.Members("stock"), err)
	}
	s.Cut(func(rocketmq.Conn) bool { return true })
	if got := <-lost; got != b.Addr {
		t.Errorf("lost %s", got)
	}
}

// The timeout of other requests does not apply to the creation of a topic.
func TestAdminRequestsHaveLongerTimeout(t *testing.T) {
	s := rocketmq.RunT(t)
	c := remoting.NewClient(remoting.Options{Timeout: time.Nanosecond})
	defer c.Close()
	fields := map[string]string{"topic": "orders", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
	if _, err := c.Call(t.Context(), s.BrokerAddr(), remoting.ReqUpdateTopic, fields, nil); err != nil {
		t.Error(err)
	}
}
