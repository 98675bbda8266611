package rmq_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

const crowdedBrokerGroups = 1000

// withCrowdedBroker runs f with a broker of many groups. Only books has a consumer, which lacks the SDK.
func withCrowdedBroker(t *testing.T, f func(*testing.T, *rocketmq.Server, *rmq.Admin)) {
	t.Helper()
	memnet.Test(t, func(t *testing.T) {
		opts := []rocketmq.Option{rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("books")}
		for i := range crowdedBrokerGroups {
			opts = append(opts, rocketmq.WithGroup(fmt.Sprint("idle", i)))
		}
		s := rocketmq.RunT(t, opts...)
		member, b := remoting.NewCluster(nil, remoting.Options{}), remoting.Broker{Name: rocketmq.BrokerName, Addr: s.BrokerAddr()}
		defer member.Close()
		if err := member.SendHeartbeat(t.Context(), b, remoting.Heartbeat{ClientID: "host@1", Group: "books"}); err != nil {
			t.Fatal(err)
		}
		admin, err := rmq.OpenAdmin(rmq.AdminConfig{NameServers: []string{s.NameServerAddr()}})
		if err != nil {
			t.Fatal(err)
		}
		defer admin.Close()
		f(t, s, admin)
	})
}

func TestPlainConsumersAmongManyGroups(t *testing.T) {
	withCrowdedBroker(t, func(t *testing.T, s *rocketmq.Server, admin *rmq.Admin) {
		s.Stall(rocketmq.MemberList, 30*time.Millisecond)
		s.Stall(remoting.ReqGetConsumerConnection, 30*time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // as in a drain
		defer cancel()
		got, err := admin.PlainConsumers(ctx)
		if want := map[string][]string{"books": {"host@1"}}; err != nil || !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
	})
}

func TestPlainConsumersDespiteForbiddenGroups(t *testing.T) {
	withCrowdedBroker(t, func(t *testing.T, s *rocketmq.Server, admin *rmq.Admin) {
		s.Control(rocketmq.MemberList, func(r rocketmq.Request) rocketmq.Verdict {
			return rocketmq.Verdict{Refuse: r.Fields["consumerGroup"] != "books", Code: rocketmq.NoPermission}
		})
		if got, err := admin.PlainConsumers(t.Context()); !remoting.IsRefusal(err) || len(got["books"]) != 1 {
			t.Errorf("got %v, %v, want the consumer of books and a refusal", got, err)
		}
	})
}

func TestPlainConsumersSparesAHungBroker(t *testing.T) {
	withCrowdedBroker(t, func(t *testing.T, s *rocketmq.Server, admin *rmq.Admin) {
		var requests atomic.Int32
		s.Control(rocketmq.MemberList, func(rocketmq.Request) rocketmq.Verdict {
			requests.Add(1)
			return rocketmq.Verdict{}
		})
		s.Stall(rocketmq.MemberList, time.Hour)
		if _, err := admin.PlainConsumers(t.Context()); err == nil || requests.Load() > crowdedBrokerGroups/10 {
			t.Errorf("got %v after %d requests, want an error after a few", err, requests.Load())
		}
	})
}
