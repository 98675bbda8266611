package main

import (
	"maps"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

func TestPlainConsumersOfTheBrokers(t *testing.T) {
	t.Setenv("BLUE_GREEN_ROCKETMQ_NAMESRV", "")
	t.Setenv("NAMESRV_ADDR", "")
	if plainConsumersOption() != nil {
		t.Error("got an option without a name server, want none")
	}
	server := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("books"), rocketmq.WithGroup("idle"))
	t.Setenv("NAMESRV_ADDR", server.NameServerAddr())
	cluster := remoting.NewCluster([]string{server.NameServerAddr()}, remoting.Options{})
	defer cluster.Close()
	brokers, err := cluster.Brokers(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"10.0.0.7@4711", "10.0.0.7@bg1-blue-host7-4711-c0ffee00-3"} {
		member := remoting.NewCluster([]string{server.NameServerAddr()}, remoting.Options{})
		defer member.Close()
		if err := member.Beat(t.Context(), brokers[0], remoting.Heartbeat{ClientID: id, Group: "books"}); err != nil {
			t.Fatal(err)
		}
	}
	got, err := listPlainConsumers(t.Context())
	if want := map[string][]string{"books": {"10.0.0.7@4711"}}; err != nil || !maps.EqualFunc(got, want, slices.Equal) || plainConsumersOption() == nil {
		t.Errorf("got %v, %v, want %v and an option", got, err, want)
	}
}
