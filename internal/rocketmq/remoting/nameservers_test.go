package remoting_test

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

func TestEmptyNameServerIsNotBelieved(t *testing.T) {
	empty, partial, full := rocketmq.RunT(t), rocketmq.RunT(t), rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	empty.Brokers()[0].Down(true)
	if _, err := newCluster(t, empty.NameServerAddr()).Route(t.Context(), "orders"); err == nil || errors.Is(err, remoting.ErrNoTopic) {
		t.Errorf("alone: got %v, want an unavailable name server", err)
	}
	c := newCluster(t, empty.NameServerAddr(), partial.NameServerAddr(), full.NameServerAddr())
	if _, err := c.Route(t.Context(), "orders"); err != nil {
		t.Errorf("got %v, want the route of the last name server", err)
	}
	if _, err := c.Route(t.Context(), "bills"); !errors.Is(err, remoting.ErrNoTopic) {
		t.Errorf("got %v, want %v", err, remoting.ErrNoTopic)
	}
}
