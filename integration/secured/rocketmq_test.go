package secured

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// account creates a user of a broker with the script from the documentation.
func account(t *testing.T, s *rocketmq.Server, kind, user string, env ...string) primitive.Credentials {
	t.Helper()
	const password = "a-password"
	mqadmin, home, err := s.MQAdmin()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{filepath.Join("..", "..", "deploy", "rocketmq", "acl.sh")}, kind, user, password)...)
	cmd.Env = append(os.Environ(), append(env, "NAMESRV="+s.NameServer().Addr(), "CLUSTER="+rocketmq.ClusterName, "MQADMIN="+mqadmin, "ROCKETMQ_HOME="+home)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	return primitive.Credentials{AccessKey: user, SecretKey: password}
}

// TestBrokerWithACL checks that the permissions from deploy/rocketmq/acl.sh are sufficient for an
// operator and for a service if ACL 2.0 is enabled.
func TestBrokerWithACL(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.Options{NoAutoTopics: true, NoAutoGroups: true, Admin: primitive.Credentials{AccessKey: "root", SecretKey: "root-password"}})
	sub := mq.Subscription{Group: "stock", Topic: "orders"}
	operator := account(t, s, "operator", "ann")
	service := account(t, s, "service", "shop", "TOPICS="+sub.Topic, "GROUPS_READ="+sub.Group)
	names := []string{s.NameServer().Addr()}
	ctx, cancel := context.WithTimeout(t.Context(), 2*eventually.Limit)
	defer cancel()

	desk, err := rmq.NewAdmin(names, operator)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(desk.Close)
	for i, step := range []func() error{
		func() error { return desk.EnsureTopic(ctx, sub.Topic, 2) },
		func() error { return desk.EnsureGroup(ctx, sub.Group) },
		func() error { return desk.Prepare(ctx, sub) },
		func() error { return desk.PrepareLane(ctx, "f-1", sub) },
		func() error { _, err := desk.Look(ctx, sub); return err },
		func() error { return desk.Delayed(ctx, func(string, *mq.Stamp, int64) {}) },
		func() error { return desk.EndLane(ctx, "f-1", sub) },
		func() error { return desk.Skip(ctx, sub) },
	} {
		if err := step(); err != nil {
			t.Errorf("step %d of the operator: %v", i, err)
		}
	}
	consumes(ctx, t, names, service, sub)
}

// consumes checks that a service receives its own messages, also after its handler has failed once,
// and that it can read the backlog of its groups.
func consumes(ctx context.Context, t *testing.T, names []string, user primitive.Credentials, sub mq.Subscription) {
	t.Helper()
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	c, err := sdk.NewClient(sdk.Identity{Service: "shop", Color: sdk.Blue}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventually.Limit)
		defer cancel()
		if err := c.Shutdown(stop); err != nil {
			t.Error(err)
		}
	}()
	history := mq.Follow(c)
	messages := rmq.New(tracing.New(c), rmq.WithHistory(history.History))
	driver, err := messages.Driver(rmq.Config{Group: sub.Group, NameServers: names, Credentials: user, QueueLock: true})
	if err != nil {
		t.Fatal(err)
	}
	came := make(chan string, 10)
	err = driver.Subscribe(sub.Topic, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range all {
			came <- fmt.Sprintf("%s %d", m.Body, m.ReconsumeTimes)
			if m.ReconsumeTimes == 0 {
				return consumer.ConsumeRetryLater, nil
			}
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	runner, err := driver.Run(history)
	if err != nil {
		t.Fatal(err)
	}
	if err := runner.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	p, err := client.NewProducer(producer.WithNameServer(names), producer.WithGroupName("shop"), producer.WithCredentials(user))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Shutdown() }()
	if _, err := p.SendSync(ctx, primitive.NewMessage(sub.Topic, []byte("apples"))); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"apples 0", "apples 1"} {
		if got := eventually.Received(t, want, came); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	eventually.True(t, "the broker says who is in the group, and what waits there", func() bool {
		for _, g := range runner.Status().Groups {
			if g.Unreadable != nil {
				t.Fatalf("%s: %v", g.Name, g.Unreadable)
			}
			if g.Name == sub.Group && g.Members == 1 {
				return true
			}
		}
		return false
	})
}
