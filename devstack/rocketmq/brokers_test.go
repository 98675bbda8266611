package rocketmq_test

import (
	"context"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	devstack "github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// sendWithRetries repeats a message until it is stored. The client itself would wait 3 s for a broker that
// is gone.
func sendWithRetries(t *testing.T, p rocketmq.Producer, body string) {
	t.Helper()
	eventually.True(t, "the message is stored", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		return send(ctx, p, body) == nil
	})
}

// TestOneBrokerDown uses a topic on two brokers. One of them goes down and returns.
func TestOneBrokerDown(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithBrokers(2), devstack.WithTopic("orders", 1))
	a, b := srv.Brokers()[0], srv.Brokers()[1]
	h, _ := startConsumer(t, srv, "g")
	p := newProducer(t, srv, waitLimit)
	all := 0
	more := func() {
		t.Helper()
		for range 4 {
			sendWithRetries(t, p, strconv.Itoa(all))
			all++
		}
	}
	more()
	if n, m := len(a.Messages("orders")), len(b.Messages("orders")); n == 0 || m == 0 {
		t.Fatalf("%s has %d messages and %s %d, want some at each", a.Name(), n, b.Name(), m)
	}
	eventually.True(t, "all are handled", func() bool { return h.countDistinct() == all })

	names := remoting.NewCluster([]string{srv.NameServerAddr()}, remoting.Options{})
	defer names.Close()
	queues := func(want int) { // clients read routes only every 30 s
		t.Helper()
		if route, err := names.Route(t.Context(), "orders"); err != nil || len(route.Queues) != want {
			t.Errorf("the route is %+v, %v; want %d queues", route, err, want)
		}
	}
	kept := len(b.Messages("orders"))
	b.Down(true)
	queues(1)
	more()
	if n := len(b.Messages("orders")); n != kept {
		t.Errorf("the broker that is down has stored %d messages", n-kept)
	}
	eventually.True(t, "what the other has stored is handled", func() bool { return h.countDistinct() == all })

	b.Down(false)
	queues(2)
	if offset, err := names.MaxOffset(t.Context(), remoting.Queue{Topic: "orders", Broker: b.Name()}); err != nil || offset != int64(kept) {
		t.Errorf("back again, it has %d messages, %v; want %d", offset, err, kept)
	}
}

func TestBrokerClockOffset(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithBrokers(2), devstack.WithTopic("orders", 1))
	a, b := srv.Brokers()[0], srv.Brokers()[1]
	p := newProducer(t, srv, waitLimit)
	b.StepClock(time.Hour)
	for range 4 {
		if _, err := p.SendSync(t.Context(), primitive.NewMessage("orders", []byte("x")).WithDelayTimeLevel(18)); err != nil {
			t.Fatal(err)
		}
	}
	b.StepClock(2 * time.Hour)
	if n, m := len(a.Messages("orders")), len(b.Messages("orders")); n != 0 || m == 0 {
		t.Fatalf("delivered after 2 hours on the clock of %s only: %d and %d messages", b.Name(), n, m)
	}
	if ahead := time.Until(time.UnixMilli(b.Messages("orders")[0].Stored)); ahead < 2*time.Hour || ahead > 3*time.Hour {
		t.Errorf("the message was stored %v from now, want 3 hours", ahead)
	}
}

// TestConnectionClosesAfterRequestLimit closes a connection after a number of requests.
func TestConnectionClosesAfterRequestLimit(t *testing.T) {
	t.Parallel()
	srv := devstack.RunT(t, devstack.WithTopic("orders", 1))
	p := newProducer(t, srv, time.Second)
	var requests atomic.Int32
	srv.Control(devstack.Send, func(devstack.Request) devstack.Verdict {
		return devstack.Verdict{Cut: requests.Add(1) == 3}
	})
	for _, body := range []string{"a", "b", "c"} {
		sendWithRetries(t, p, body)
	}
	if got := srv.Messages("orders"); len(got) < 3 || int(requests.Load()) <= len(got) {
		t.Errorf("%d messages by %d requests, want 3 by more", len(got), requests.Load())
	}
}

// TestStateFileSurvivesRestart checks that a new server continues with the consumer offsets and the
// delayed message of a closed one.
func TestStateFileSurvivesRestart(t *testing.T) {
	t.Parallel()
	file := devstack.WithStateFile(filepath.Join(t.TempDir(), "messages"))
	srv := devstack.RunT(t, file, devstack.WithTopic("orders", 1))
	h, c := startConsumer(t, srv, "g")
	p := newProducer(t, srv, waitLimit)
	if err := send(t.Context(), p, "handled"); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "handled", func() bool { return h.countFor("handled") == 1 })
	shutDownAfterCommit(t, srv, c, devstack.Queue{Topic: "orders"})
	if err := send(t.Context(), p, "left"); err != nil {
		t.Fatal(err)
	}
	if _, err := p.SendSync(t.Context(), primitive.NewMessage("orders", []byte("later")).WithDelayTimeLevel(1)); err != nil {
		t.Fatal(err)
	}
	if err := srv.Close(); err != nil {
		t.Fatal(err)
	}

	srv = devstack.RunT(t, file)
	h, _ = startConsumer(t, srv, "g")
	eventually.True(t, "what was left is handled", func() bool { return h.countFor("left") == 1 && h.countFor("later") == 1 })
	if n := h.countFor("handled"); n != 0 {
		t.Errorf("what was handled before came %d times", n)
	}
}
